// Sends our lines of real-time text. Nodes neither store nor retry them, so this repeats them for those who have missed
// them: in a busy room, during a reload, or while a node has failed.
import { PlenaryError, SignalError } from '../../errors';
import type { Meeting } from '../../meeting';
import type { RealTimeTextUpdate } from '../../protocol/messages';
import { encryptLine } from './line-cipher';

interface Line {
  line: number;
  text: string;
}

/** With the delay of the network, this stays within the 500 ms of EN 301 549 §6.2.4. */
const UPDATE_MS = 150;
const REPEAT_MS = 2000;
/** How often each of this many of the latest finished lines is repeated. */
const REPEATS = 3;
const RETRY_MS = 500;
const RETRIED = ['CONNECTION_LOST', 'NOT_JOINED', 'RATE_LIMIT_EXCEEDED'];

export class LineSender {
  #draft: RealTimeTextUpdate | undefined;
  /** The state of the draft that was sent last. */
  #shown: RealTimeTextUpdate | undefined;
  #finished: { update: RealTimeTextUpdate; repeats: number }[] = [];
  #pause: ReturnType<typeof setTimeout> | undefined;
  #repetition: ReturnType<typeof setTimeout> | undefined;
  /** These keep requests in order while they are encrypted, and finished lines while they are retried. */
  #encrypting: Promise<unknown> = Promise.resolve();
  #finishing: Promise<unknown> = Promise.resolve();
  /** The number of finished lines that wait for earlier ones. A draft must not overtake them. */
  #waiting = 0;
  /** Counts the calls of `stop`. */
  #turn = 0;

  constructor(private readonly meeting: Meeting) {}

  show(draft: Line): void {
    this.#draft = this.#updateOf(draft);
    if (this.#pause === undefined) this.#flush();
    this.#repeatLater();
  }

  /** Throws a `PlenaryError`. */
  finish(line: Line): Promise<void> {
    const [update, turn] = [{ ...this.#updateOf(line), finished: true }, this.#turn];
    this.#draft = undefined;
    this.#waiting++;
    const done = this.#finishing.then(() => {
      const delivered = this.#deliver(update, turn);
      this.#waiting--;
      if (this.#pause === undefined) this.#flush();
      return delivered;
    });
    this.#finishing = done.catch(() => undefined);
    return done;
  }

  /** Someone who enters the room must not read what was finished before. */
  forgetFinished(): void {
    this.#finished = [];
  }

  /** Ends all repetitions and retries. */
  stop(): void {
    clearTimeout(this.#pause);
    clearTimeout(this.#repetition);
    this.#draft = this.#pause = this.#repetition = undefined;
    this.#finished = [];
    this.#turn++;
  }

  #updateOf({ line, text }: Line): RealTimeTextUpdate {
    const room = this.meeting.me?.breakout_room;
    return { line, text, ...(room !== undefined && { breakout_room: room }) };
  }

  #flush(): void {
    this.#pause = undefined;
    if (this.#draft === undefined || this.#draft === this.#shown || this.#waiting > 0) return;
    this.#shown = this.#draft;
    this.#pause = setTimeout(() => this.#flush(), UPDATE_MS);
    this.#send(this.#draft).catch(() => undefined);
  }

  async #deliver(update: RealTimeTextUpdate, turn: number): Promise<void> {
    try {
      await this.#send(update);
    } catch (error) {
      const isInCall = ['live', 'reconnecting'].includes(this.meeting.phase) && turn === this.#turn;
      if (!isInCall || !(error instanceof PlenaryError) || !RETRIED.includes(error.code)) throw error;
      const wait = error instanceof SignalError ? error.body.retry_after_ms : undefined;
      await new Promise((resolve) => setTimeout(resolve, wait ?? RETRY_MS));
      return this.#deliver(update, turn);
    }
    if (turn !== this.#turn) return;
    this.#finished = [...this.#finished, { update: { ...update, repeated: true }, repeats: REPEATS }].slice(-REPEATS);
    this.#repeatLater();
  }

  #repeatLater(): void {
    this.#repetition ??= setTimeout(() => {
      this.#repetition = undefined;
      const drafts = this.#draft === undefined || this.#waiting > 0 ? [] : [this.#draft];
      for (const update of [...this.#finished.map((one) => one.update), ...drafts])
        this.#send(update).catch(() => undefined);
      this.#finished = this.#finished.filter((one) => --one.repeats > 0);
      if (this.#finished.length > 0 || (this.#draft?.text ?? '') !== '') this.#repeatLater();
    }, REPEAT_MS);
  }

  async #send(update: RealTimeTextUpdate): Promise<void> {
    const { encryption } = this.meeting;
    const ready = this.#encrypting.then(() =>
      encryption === undefined ? update.text : encryptLine(encryption, update.line, update.text),
    );
    this.#encrypting = ready.catch(() => undefined);
    await this.meeting.request({ type: 'real_time_text', ...update, text: await ready });
  }
}
