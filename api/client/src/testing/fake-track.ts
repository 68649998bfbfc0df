// A `MediaStreamTrack` for tests.

export class FakeTrack extends EventTarget {
  enabled = true;
  muted = false;
  readyState: MediaStreamTrackState = 'live';

  /** Only the track of a device has a `label`. */
  constructor(
    readonly kind: string,
    readonly label = '',
  ) {
    super();
  }

  asTrack(): MediaStreamTrack & FakeTrack {
    return this as unknown as MediaStreamTrack & FakeTrack;
  }

  getSettings(): MediaTrackSettings {
    return this.label === '' ? {} : { deviceId: this.label, groupId: this.label };
  }

  stop(): void {
    this.readyState = 'ended';
  }

  muteBySystem(muted: boolean): void {
    this.muted = muted;
    this.dispatchEvent(new Event(muted ? 'mute' : 'unmute'));
  }
}
