// The tracks to receive: the application's choice, without cameras in audio-only mode.
import type { Interest } from '../protocol/messages';

/** What a node sends until the client subscribes. */
const DEFAULT: Interest = { audio: true, video: { mode: 'speakers', max: 25 } };

export class Subscriptions {
  #wanted: Interest | undefined;
  #isAudioOnly = false;
  /** The number of screens that others share. */
  #screens = 0;

  constructor(private readonly send: (interest: Interest) => void) {}

  set(interest: Interest): void {
    this.#wanted = interest;
    this.resend();
  }

  setAudioOnly(on: boolean): void {
    if (on === this.#isAudioOnly) return;
    this.#isAudioOnly = on;
    this.set(this.#wanted ?? DEFAULT);
  }

  setScreens(count: number): void {
    if (count === this.#screens) return;
    this.#screens = count;
    if (this.#isAudioOnly) this.resend();
  }

  /** Call this when a new session has joined. */
  resend(): void {
    if (this.#wanted !== undefined) this.send(this.#isAudioOnly ? this.#withoutCameras(this.#wanted) : this.#wanted);
  }

  #withoutCameras(interest: Interest): Interest {
    const { video } = interest;
    // Among the speakers' videos, the node sends screens first.
    if (video.mode === 'speakers') return { ...interest, video: { ...video, max: Math.min(video.max, this.#screens) } };
    return { ...interest, video: { ...video, tracks: video.tracks.filter(({ source }) => source !== 'camera') } };
  }
}
