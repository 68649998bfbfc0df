// Encoding parameters for published tracks.
import type { SourceName } from '../protocol/messages';

/**
 * Without a `scalabilityMode` per encoding, Chromium sends VP9 and AV1 as one SVC stream instead of simulcast
 * (webrtc-svc §4.1).
 */
type Encoding = RTCRtpEncodingParameters & { scalabilityMode?: string };

/** The size, the highest bitrate and the highest frame rate of a layer. */
type Layer = Pick<Encoding, 'scaleResolutionDownBy' | 'maxFramerate'> & { maxBitrate: number };

/** The properties of a track that decide how it is encoded. */
export interface Content {
  /** The size of captured video, in pixels. */
  width: number;
  height: number;
  /** The track's `contentHint`. */
  hint: string;
  /** The operator's limit for the shorter side of video, in pixels. */
  maxHeight: number;
}

/** The assumed content until the real one is known. */
export const DEFAULT_CONTENT: Content = { width: 1280, height: 720, hint: '', maxHeight: Infinity };

/**
 * A higher bitrate, in bit/s, doesn't make speech clearer. This one leaves bandwidth for the redundant copies that the
 * server sends after packet loss (RFC 2198).
 */
const SPEECH_BITRATE = 24_000;
/** Opus needs 64 to 128 kbit/s for music in stereo (RFC 7587 §3.1.1). */
const MUSIC_BITRATE = 128_000;

/**
 * A camera's simulcast layers, smallest first (RFC 8853). The server picks a layer for each subscriber. All are
 * negotiated, so that changing the camera needs no new offer. A low-resolution camera uses only the first layers.
 */
const RIDS = ['l', 'm', 'h'];
/**
 * The layers sent until the server requests others. The third layer is the most expensive, and starts only when a
 * subscriber needs it.
 */
const INITIAL_LAYERS = 2;
/**
 * The minimum pixel count of a camera for one, two and three layers. With fewer pixels, Chromium drops the last layers
 * regardless of their sizes (`LimitSimulcastLayerCount` in libwebrtc's `video/config/simulcast.cc`).
 */
const MIN_PIXELS = [0, 480 * 270, 960 * 540];
/** The largest heights of the two smaller layers, so that small tiles get small video from a 4K camera too. */
const MAX_HEIGHTS = [270, 720];

/** Maximum bitrates in bit/s, by pixel count. Sizes in between are interpolated. */
type BitrateTable = readonly { pixels: number; bitrate: number }[];
const CAMERA_BITRATES: BitrateTable = [
  { pixels: 320 * 180, bitrate: 150_000 },
  { pixels: 640 * 360, bitrate: 700_000 },
  { pixels: 1280 * 720, bitrate: 2_500_000 },
  { pixels: 1920 * 1080, bitrate: 4_500_000 },
  { pixels: 3840 * 2160, bitrate: 12_000_000 },
];
/** A screen with video or animations needs as much as a camera of its size. */
const MOTION_BITRATES = CAMERA_BITRATES.slice(2);
const TEXT_BITRATES: BitrateTable = [
  { pixels: 1920 * 1080, bitrate: 2_500_000 },
  { pixels: 3840 * 2160, bitrate: 6_000_000 },
];
/** With half the usual frame rate, each frame of text gets twice the bits, and scrolling is still easy to follow. */
const TEXT_FRAME_RATE = 15;
const FULL_FRAME_RATE = 30;
/**
 * The lower bound for the bitrate limit of a camera's full-size layer, since even a small camera can fill a large
 * tile. Also, Chromium probes bandwidth only up to twice the sum of the layers' limits. With a lower limit, its
 * estimate would be too low to add a second layer after a camera change.
 */
const FULL_SIZE_BITRATE = 300_000;

/**
 * Returns up to `maxLayers` layers for a source, smallest first. The last layer has the track's size, or the largest
 * that the operator allows.
 */
export function layersOf(source: SourceName, content: Content, maxLayers: number): Layer[] {
  const { width, height, hint, maxHeight } = content;
  if (source === 'microphone') return [{ maxBitrate: hint === 'music' ? MUSIC_BITRATE : SPEECH_BITRATE }];
  if (source === 'screen_audio') return [{ maxBitrate: MUSIC_BITRATE }];
  const shorterSide = Math.min(width, height);
  const fullScale = Math.max(1, shorterSide / maxHeight);
  const pixelsAt = (scale: number): number => (width * height) / scale ** 2;
  if (source === 'screen') {
    const maxBitrate = bitrateOf(pixelsAt(fullScale), hint === 'motion' ? MOTION_BITRATES : TEXT_BITRATES);
    const maxFramerate = isText(hint) ? TEXT_FRAME_RATE : FULL_FRAME_RATE;
    return [{ scaleResolutionDownBy: fullScale, maxBitrate, maxFramerate }];
  }
  const count = Math.min(maxLayers, MIN_PIXELS.filter((min) => pixelsAt(fullScale) >= min).length);
  return Array.from({ length: count }, (_, index) => {
    const isFull = index === count - 1;
    const halved = fullScale * 2 ** (count - 1 - index);
    const scale = isFull ? fullScale : Math.max(halved, shorterSide / (MAX_HEIGHTS[index] ?? Infinity));
    return {
      scaleResolutionDownBy: scale,
      maxBitrate: Math.max(bitrateOf(pixelsAt(scale), CAMERA_BITRATES), isFull ? FULL_SIZE_BITRATE : 0),
    };
  });
}

/** What the encoder of a screen gives up when it lacks bandwidth or CPU time. */
export function screenDegradation({ hint }: Content): RTCDegradationPreference {
  return hint === 'motion' ? 'maintain-framerate' : 'maintain-resolution';
}

export function isText(hint: string): boolean {
  return hint === 'detail' || hint === 'text';
}

function bitrateOf(pixels: number, table: BitrateTable): number {
  const from = table.filter((row) => row.pixels <= pixels).at(-1);
  const to = table.find((row) => row.pixels > pixels);
  if (from === undefined || to === undefined) return (from ?? to)?.bitrate ?? 0;
  const share = (pixels - from.pixels) / (to.pixels - from.pixels);
  return Math.round(from.bitrate + share * (to.bitrate - from.bitrate));
}

/**
 * The encodings to negotiate. Camera encodings have three temporal layers, so that subscribers with little bandwidth
 * can get half the frame rate, if the browser marks the layers (`node/media/adr/0002-layers.md`).
 */
export function initialEncodings(source: SourceName, content: Content): Encoding[] {
  const encodings: Encoding[] = source === 'camera' ? RIDS.map((rid) => ({ rid, scalabilityMode: 'L1T3' })) : [{}];
  applyLayerRequest(encodings, layersOf(source, content, encodings.length), undefined);
  return encodings;
}

/** Adds a sending transceiver. If the browser rejects `scalabilityMode`, retries without that option. */
export function addSender(
  pc: RTCPeerConnection,
  track: MediaStreamTrack | string,
  stream: MediaStream,
  encodings: Encoding[],
): RTCRtpTransceiver {
  const add = (sendEncodings: Encoding[]): RTCRtpTransceiver =>
    pc.addTransceiver(track, { direction: 'sendonly', streams: [stream], sendEncodings });
  try {
    return add(encodings);
  } catch {
    return add(
      encodings.map((encoding) =>
        Object.fromEntries(Object.entries(encoding).filter(([name]) => name !== 'scalabilityMode')),
      ),
    );
  }
}

/** The layers of a source that subscribers need. */
export interface LayerRequest {
  /** Empty for a source with one stream. For a screen with an alternative, these are mids. */
  rids: readonly string[];
  /** The highest useful bitrate of each layer, in bit/s; 0 means no limit. */
  bitrates: readonly number[];
}

/**
 * Sets each encoding's size, enables the requested encodings and limits their bitrates. Encodings beyond `layers` stay
 * off. If the server requests one of them, the largest layer is enabled instead, as the server would ask for it next.
 */
export function applyLayerRequest(
  encodings: RTCRtpEncodingParameters[],
  layers: readonly Layer[],
  request: LayerRequest | undefined,
  mid?: string | null,
): void {
  const places = encodings.map(({ rid }, index) => {
    if (request === undefined) return index < INITIAL_LAYERS ? index : -1;
    return request.rids.length === 0 && rid === undefined ? index : request.rids.indexOf(rid ?? mid ?? '');
  });
  for (const [index, encoding] of encodings.entries()) {
    // Browsers require non-decreasing sizes, even for inactive encodings.
    const layer = layers[index] ?? layers.at(-1);
    Object.assign(encoding, layer);
    const place = places.slice(index, index === layers.length - 1 ? undefined : index + 1).find((one) => one >= 0);
    encoding.active = index < layers.length && place !== undefined;
    const limit = place === undefined ? undefined : request?.bitrates[place];
    if (encoding.active && layer !== undefined && limit) encoding.maxBitrate = Math.min(layer.maxBitrate, limit);
  }
}

/**
 * The RTP header extension with which the server distinguishes the layers of an AV1 SVC stream (AV1 RTP payload
 * format, appendix A). Browsers send it only on request.
 */
const DEPENDENCY_DESCRIPTOR = 'https://aomediacodec.github.io/av1-rtp-spec/#dependency-descriptor-rtp-header-extension';

/** The API for RTP header extensions (webrtc-extensions §5.3), which some browsers lack. */
type Extensible = RTCRtpTransceiver & {
  getHeaderExtensionsToNegotiate?: () => { uri: string; direction: RTCRtpTransceiverDirection }[];
  setHeaderExtensionsToNegotiate?: (extensions: { uri: string; direction: RTCRtpTransceiverDirection }[]) => void;
};

/**
 * Negotiates the dependency descriptor, but only for sources without simulcast. With simulcast, Chromium would then
 * omit the temporal layers from VP8's payload descriptor (`MinimizeDescriptor` in libwebrtc's `rtp_sender_video.cc`).
 */
export function requestDependencyDescriptor(transceiver: Extensible): void {
  if (transceiver.sender.getParameters().encodings.length > 1) return;
  const extensions = transceiver.getHeaderExtensionsToNegotiate?.() ?? [];
  const descriptor = extensions.find(({ uri }) => uri === DEPENDENCY_DESCRIPTOR);
  if (descriptor === undefined) return;
  descriptor.direction = 'sendrecv';
  transceiver.setHeaderExtensionsToNegotiate?.(extensions);
}
