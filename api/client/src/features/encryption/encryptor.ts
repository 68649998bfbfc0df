// Encrypts our frames. All tracks, layers and connections share one encryptor, so no counter is used twice with a key.
import type { SlotKind } from '../../media/slots';
import { concat, type Bytes } from './bytes';
import { splitFrame } from './frame-layout';
import { SFrameKey } from './sframe';

interface SendingKey {
  key: Promise<SFrameKey>;
  counter: number;
}

export class Encryptor {
  #current: SendingKey | undefined;
  #next: (SendingKey & { dueAt: number }) | undefined;

  /**
   * Sets the key that replaces the current one at `dueAt` at the latest. Each frame checks that time, because the
   * timers of a hidden page can be late.
   */
  prepare(id: number, baseKey: Bytes, dueAt: number): void {
    this.#next = { key: SFrameKey.derive(id, baseKey), counter: 0, dueAt };
  }

  /** Starts to use the prepared key, if there is one. */
  switchKey(): void {
    this.#current = this.#next ?? this.#current;
    this.#next = undefined;
  }

  /** Undefined if the frame must be dropped, because there is no key or it has another codec. */
  async encrypt(kind: SlotKind, frame: Bytes, now: number): Promise<Bytes | undefined> {
    if (this.#next !== undefined && now >= this.#next.dueAt) this.switchKey();
    const [current, parts] = [this.#current, splitFrame(kind, frame)];
    if (current === undefined || parts === undefined) return undefined;
    const counter = current.counter++;
    return concat(parts.prefix, await (await current.key).encrypt(counter, parts.prefix, parts.rest));
  }
}
