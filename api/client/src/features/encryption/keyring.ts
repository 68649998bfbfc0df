// The media keys of the other participants, by key id.
import { concat, type Bytes } from './bytes';
import type { FrameParts } from './frame-layout';
import { ownerOf } from './key-ids';
import { SFrameKey, type Header } from './sframe';

/** How long a key stays valid after its successor has arrived, for the switch and for frames that are on their way. */
export const RETIRE_MS = 5_000;
/**
 * A frame is refused as a replay if a later frame of its sender arrived one to two of these intervals ago. Younger
 * duplicates are normal: while a call moves to another node, both nodes deliver the same frames.
 */
export const REPLAY_INTERVAL_MS = 5_000;

interface ReceivingKey {
  key: Promise<SFrameKey>;
  expiresAt: number;
  /** The highest authentic counter. */
  highest: number;
  /** The value of `highest` when the current interval started. */
  mark: number;
  markedAt: number;
  /** Counters up to this one are replays. */
  floor: number;
}

export class Keyring {
  readonly #keys = new Map<number, ReceivingKey>();

  /** Adds a participant's newest key, and retires their earlier ones. */
  add(id: number, baseKey: Bytes, now: number): void {
    for (const [other, key] of this.#keys) {
      if (ownerOf(other) === ownerOf(id)) key.expiresAt = Math.min(key.expiresAt, now + RETIRE_MS);
      if (key.expiresAt <= now) this.#keys.delete(other);
    }
    const key = SFrameKey.derive(id, baseKey);
    this.#keys.set(id, { key, expiresAt: Infinity, highest: -1, mark: -1, markedAt: now, floor: -1 });
  }

  /** Removes all keys of the participant with this CSRC. */
  forget(csrc: number): void {
    for (const id of this.#keys.keys()) if (ownerOf(id) === csrc) this.#keys.delete(id);
  }

  has(id: number, now: number): boolean {
    return now < (this.#keys.get(id)?.expiresAt ?? -Infinity);
  }

  /** Returns the clear frame; undefined if it has no key, is not authentic, or is a replay. */
  async decrypt(header: Header, { prefix, rest }: FrameParts, now: number): Promise<Bytes | undefined> {
    const key = this.#keys.get(header.keyId);
    if (key === undefined || now >= key.expiresAt) return undefined;
    const elapsed = now - key.markedAt;
    if (elapsed >= REPLAY_INTERVAL_MS) {
      key.floor = elapsed >= 2 * REPLAY_INTERVAL_MS ? key.highest : key.mark;
      [key.mark, key.markedAt] = [key.highest, now];
    }
    if (header.counter <= key.floor) return undefined;
    const plaintext = await (await key.key).decrypt(header, prefix, rest);
    if (plaintext === undefined) return undefined;
    key.highest = Math.max(key.highest, header.counter);
    return concat(prefix, plaintext);
  }
}
