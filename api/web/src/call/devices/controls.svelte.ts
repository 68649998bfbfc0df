// Publishes the local camera, microphone and screen in a call, within the participant's permissions.
import {
  canOpenScreen,
  type Meeting,
  type MeetingSettings,
  type ScreenOptions,
  type SourceName,
  type TrackInfo,
} from '@plenary/client';

import type { DeviceSwitches } from '../../devices/device-switches';
import type { LocalMedia } from '../../devices/media.svelte';
import { ScreenShare } from '../../devices/screen-share.svelte';
import type { Backgrounds } from '../../features/backgrounds/backgrounds.svelte';
import type { Permissions } from '../../features/moderation/permissions.svelte';
import type { CameraSize } from '../../features/quality/camera-size.svelte';
import type { DeviceSetup } from './setup';

export class DeviceControls implements DeviceSetup, DeviceSwitches {
  readonly screen = new ScreenShare();
  readonly media: LocalMedia;
  readonly backgrounds: Backgrounds;
  readonly cameraSize: CameraSize;
  /** Whether the browser supports screen sharing. */
  readonly canShareScreen = canOpenScreen();
  /** The local tracks, as confirmed by the server. */
  published = $state.raw<TrackInfo[] | undefined>();
  /** Whether audio-only mode has turned the camera off. */
  #cameraPaused = false;
  /** Whether a host has muted the sound of the shared screen. It returns with the microphone, or with a new screen. */
  #screenMuted = false;
  /** The server mutes a hidden attendee's new camera just after they arrive, but lets them unmute a known one. */
  #announcesCamera = false;

  /** `onTurnOn` is called before the microphone or the camera is turned on. */
  constructor(
    private readonly meeting: Meeting,
    { media, backgrounds, cameraSize }: DeviceSetup,
    private readonly permissions: Permissions,
    private readonly onTurnOn: (kind: 'microphone' | 'camera') => void,
  ) {
    this.media = media;
    this.backgrounds = backgrounds;
    this.cameraSize = cameraSize;
    // A restart would interrupt the video, so an open camera keeps its size, and the library scales it down.
    meeting.on('joined', () => (cameraSize.maxHeight = meeting.maxVideoHeight));
    media.onchange = () => void this.publish();
    this.screen.onended = () => void this.publish();
    meeting.on('published', (tracks) => {
      this.published = tracks;
      if (!this.#announcesCamera || !tracks.some(({ source, muted }) => source === 'camera' && muted)) return;
      this.#announcesCamera = false;
      void this.publish();
    });
    meeting.on('settings', ({ disabled }) => void this.#turnOffMissing(disabled));
    meeting.on('mute', ({ source, muted }) => {
      if (muted) void this.#turnOff(source);
    });
    meeting.on('ended', () => {
      media.close();
      this.screen.stop();
    });
  }

  async setMic(on: boolean): Promise<void> {
    if (on) this.onTurnOn('microphone');
    this.#screenMuted &&= !on;
    await this.media.setMic(on);
  }

  async setCamera(on: boolean): Promise<void> {
    if (on) this.onTurnOn('camera');
    if (on !== this.media.isOn('camera'))
      this.#announcesCamera =
        on && this.meeting.phase === 'live' && this.permissions.settings.denied.includes('see_attendees');
    await this.media.setCamera(on);
  }

  async chooseMic(on: boolean): Promise<void> {
    if (on && !this.permissions.allows('unmute')) return;
    this.media.remember({ micOn: on });
    await this.setMic(on);
  }

  async chooseCamera(on: boolean): Promise<void> {
    if (on && !this.permissions.allows('camera')) return;
    this.media.remember({ cameraOn: on });
    await this.setCamera(on);
  }

  /** Ending the mode turns the camera on again if the mode has turned it off. */
  async setAudioOnly(on: boolean): Promise<void> {
    const resumesCamera = !on && this.#cameraPaused && this.permissions.denial('camera') === undefined;
    this.#cameraPaused = on && this.media.isOn('camera');
    this.media.setAudioOnly(on);
    if (resumesCamera) await this.setCamera(true);
  }

  async shareScreen(on: boolean, options?: ScreenOptions): Promise<void> {
    if (on && !(this.canShareScreen && this.permissions.allows('share_screen'))) return;
    if (!on) this.screen.stop();
    else if (!(await this.screen.start(options))) return;
    this.#screenMuted = false;
    // The call may have ended while the user chose a screen.
    if (this.meeting.phase === 'ended') this.screen.stop();
    await this.publish();
  }

  /** Publishes the tracks that are turned on, and unpublishes the others. */
  async publish(): Promise<void> {
    const { microphone, micOn, camera, cameraOn, audioOnly } = this.media;
    const send = async (source: SourceName, track: MediaStreamTrack | undefined, muted = false): Promise<void> => {
      await (track === undefined ? this.meeting.unpublish(source) : this.meeting.publish(source, track, { muted }));
    };
    // A microphone that restarts stays published, so that the others don't see the user mute and unmute.
    const restarts = this.media.isStarting('microphone') && this.media.rawTrack('microphone') === undefined;
    const isPaused = this.media.mutedBySystem.microphone;
    await Promise.all([
      this.meeting.setAudioOnly(audioOnly),
      restarts || isPaused
        ? this.meeting.mute('microphone', !micOn || isPaused)
        : send('microphone', microphone, !micOn),
      send('camera', cameraOn ? camera : undefined, this.#announcesCamera),
      send('screen', this.screen.video),
      send('screen_audio', this.screen.audio, this.#screenMuted),
    ]);
  }

  /** Turns off devices whose feature is disabled. Otherwise, the camera light would be on while nothing is sent. */
  async #turnOffMissing(disabled: MeetingSettings['disabled']): Promise<void> {
    const { micOn, cameraOn } = this.media;

    if (micOn && disabled.includes('audio')) await this.setMic(false);
    if (cameraOn && disabled.includes('video')) await this.setCamera(false);
    if (this.screen.video !== undefined && disabled.includes('screen_sharing')) await this.shareScreen(false);
  }

  /** Keeps a device that the system has muted from coming back. Returns whether it would have. */
  turnOffPaused(source: SourceName): boolean {
    if (source !== 'microphone' && source !== 'camera') return false;
    const returns = this.media.mutedBySystem[source] && (source === 'camera' ? this.media.cameraOn : this.media.micOn);
    if (returns) void this.#turnOff(source);
    return returns;
  }

  async #turnOff(source: SourceName): Promise<void> {
    if (source === 'microphone') await this.setMic(false);
    else if (source === 'screen_audio') this.#screenMuted = true;
    else await (source === 'camera' ? this.setCamera(false) : this.shareScreen(false));
  }
}
