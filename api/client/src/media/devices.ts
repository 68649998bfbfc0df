// Opens cameras, microphones and screens with settings that suit a call.

const MICROPHONE: MediaTrackConstraints = { echoCancellation: true, noiseSuppression: true, autoGainControl: true };
/** Captures at the size of the largest simulcast layer. The browser scales down for the other layers. */
const CAMERA: MediaTrackConstraints = {
  width: { ideal: 1280 },
  height: { ideal: 720 },
  frameRate: { ideal: 30, max: 30 },
};
const SCREEN: MediaTrackConstraints = { frameRate: { max: 30 } };
/** Excludes this page, which would show an infinite mirror. Not all browsers support this option. */
const WITHOUT_THIS_PAGE = { selfBrowserSurface: 'exclude' };
/** Disables speech processing, which would distort music and mix it down to mono. */
const SCREEN_AUDIO: MediaTrackConstraints = {
  echoCancellation: false,
  noiseSuppression: false,
  autoGainControl: false,
};
/** Screens mostly show text: prefer sharpness to a high frame rate. */
const SCREEN_HINT = 'detail';

/** Device ids, or '' for any device. Absent devices are not opened. */
export interface Devices {
  camera?: string;
  microphone?: string;
}

/** Constraints that override the defaults for a call. */
export type DeviceConstraints = Partial<Record<keyof Devices, MediaTrackConstraints>>;

/** The output of an effect, such as noise suppression. */
export interface ProcessedTrack {
  track: MediaStreamTrack;
  /** Ends the effect and its output. The input track keeps running. */
  stop(): void;
}

/**
 * Opens a camera, a microphone, or both with a single permission prompt. If a device is gone, another one is used.
 * Throws the errors of `getUserMedia`.
 */
export async function openDevices(
  { camera, microphone }: Devices,
  extra: DeviceConstraints = {},
): Promise<MediaStream> {
  let failure: unknown;
  // The error does not say which device is missing, so try each combination. This causes no further prompts.
  for (const audio of candidates({ ...MICROPHONE, ...extra.microphone }, microphone)) {
    for (const video of candidates({ ...CAMERA, ...extra.camera }, camera)) {
      try {
        return await navigator.mediaDevices.getUserMedia({ ...(audio && { audio }), ...(video && { video }) });
      } catch (error) {
        if (!['OverconstrainedError', 'NotFoundError'].includes((error as Error).name)) throw error;
        failure = error;
      }
    }
  }
  throw failure;
}

/**
 * The constraints to try: this device, then any. Uses `exact`, because Chromium ignores an `ideal` id in favour of its
 * own default device.
 */
function candidates(settings: MediaTrackConstraints, id: string | undefined): (MediaTrackConstraints | undefined)[] {
  if (id === undefined) return [undefined];
  return id === '' ? [settings] : [{ ...settings, deviceId: { exact: id } }, settings];
}

/** Whether the browser can make calls. Some extensions turn WebRTC off by setting its globals to `undefined`. */
export function hasWebRtc(): boolean {
  return typeof globalThis.RTCPeerConnection === 'function';
}

/** Whether screen capture is available. It isn't in phone browsers or in Node.js. */
export function canOpenScreen(): boolean {
  const { mediaDevices } = (globalThis.navigator ?? {}) as { mediaDevices?: Partial<MediaDevices> };
  return typeof mediaDevices?.getDisplayMedia === 'function';
}

export interface ScreenOptions {
  /** Whether to capture the screen's audio too, where the browser can. The default is true. */
  audio?: boolean;
}

/** Lets the user choose a screen. Undefined when they cancel; otherwise throws what `getDisplayMedia` throws. */
export async function openScreen({ audio = true }: ScreenOptions = {}): Promise<MediaStream | undefined> {
  let stream: MediaStream;
  try {
    stream = await navigator.mediaDevices.getDisplayMedia({
      ...WITHOUT_THIS_PAGE,
      video: SCREEN,
      ...(audio && { audio: SCREEN_AUDIO }),
    });
  } catch (error) {
    const { name, message } = error as Error;
    // Some browsers that can't capture audio reject the constraint.
    if (audio && ['NotSupportedError', 'TypeError'].includes(name)) return openScreen({ audio: false });
    // Only the error message tells whether the user cancelled, or the OS or a permissions policy refused.
    if (name === 'NotAllowedError' && !/system|policy/iu.test(message)) return undefined;
    throw error;
  }
  const [video] = stream.getVideoTracks();
  if (video === undefined) return undefined;
  video.contentHint = SCREEN_HINT;
  return stream;
}
