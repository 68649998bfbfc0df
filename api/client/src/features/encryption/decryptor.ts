// Decrypts the frames of one slot. A frame that does not decrypt is never forwarded.
//
// A key travels over signalling, so frames can overtake it. These frames wait for a moment. Browsers accept frames only
// in the order of their arrival, so waiting frames are dropped as soon as a later one has its key.
import type { SlotKind } from '../../media/slots';
import type { Bytes } from './bytes';
import { isKeyFrame, splitFrame, type FrameParts } from './frame-layout';
import { ownerOf } from './key-ids';
import type { Keyring } from './keyring';
import { readHeader, type Header } from './sframe';

/** How long a frame waits for its key. Late audio is useless, but late video saves a keyframe. */
export const HOLD_MS: Record<SlotKind, number> = { audio: 200, video: 2_000 };
const KEYFRAME_INTERVAL_MS = 1_000;

export interface DecryptorEvents<F> {
  /** `owner` is the CSRC of the participant whose key decrypted the frame. */
  forward(frame: F, plaintext: Bytes, owner: number): void;
  requestKeyFrame(): void;
}

interface HeldFrame<F> {
  frame: F;
  header: Header;
  parts: FrameParts;
  arrivedAt: number;
}

export class Decryptor<F> {
  #held: HeldFrame<F>[] = [];
  #work: Promise<void> = Promise.resolve();
  /** Whether video frames were dropped since the last keyframe. */
  #hasGap = false;
  #requestedAt = -Infinity;

  constructor(
    private readonly kind: SlotKind,
    private readonly keyring: Keyring,
    private readonly events: DecryptorEvents<F>,
  ) {}

  /** `csrc` is whom the node attributes the frame to; undefined if the node or the browser leaves it out. */
  receive(frame: F, data: Bytes, csrc: number | undefined, now: number): Promise<void> {
    const parts = splitFrame(this.kind, data);
    const header = parts && readHeader(parts.rest);
    if (parts === undefined || header === undefined || (csrc !== undefined && csrc !== ownerOf(header.keyId)))
      this.#hasGap = true;
    else this.#held.push({ frame, header, parts, arrivedAt: now });
    return this.release(now);
  }

  /** Forwards the frames whose key is there. Call this when a key has arrived. */
  release(now: number): Promise<void> {
    this.#work = this.#work.then(() => this.#release(now));
    return this.#work;
  }

  async #release(now: number): Promise<void> {
    this.#drop(this.#held.findLastIndex(({ arrivedAt }) => now - arrivedAt > HOLD_MS[this.kind]) + 1);
    for (;;) {
      const next = this.#held.find(({ header }) => this.keyring.has(header.keyId, now));
      if (next === undefined) return;
      this.#drop(this.#held.indexOf(next));
      this.#held.shift();
      const plaintext = await this.keyring.decrypt(next.header, next.parts, now);
      if (plaintext === undefined) this.#hasGap = true;
      else this.#forward(next, plaintext, now);
    }
  }

  #drop(count: number): void {
    if (this.#held.splice(0, count).length > 0) this.#hasGap = true;
  }

  /** A keyframe is requested only once frames decrypt again, because an earlier one would be dropped too. */
  #forward({ frame, header }: HeldFrame<F>, plaintext: Bytes, now: number): void {
    if (this.kind === 'audio' || isKeyFrame(plaintext)) this.#hasGap = false;
    if (this.#hasGap && now - this.#requestedAt >= KEYFRAME_INTERVAL_MS) {
      this.#requestedAt = now;
      this.events.requestKeyFrame();
    }
    this.events.forward(frame, plaintext, ownerOf(header.keyId));
  }
}
