// The reactive state of the meeting's live stream.
import { type Meeting, type StreamNotice, Streams } from '@plenary/client';

export class StreamState {
  notice = $state.raw<StreamNotice | undefined>();
  readonly current = $derived(this.notice?.stream ?? undefined);
  /** The answer from before the join is on its way. */
  #isAnswering = $state(false);
  /** Whether to ask the user for consent. */
  readonly asks = $derived(this.notice?.consent_needed === true && !this.#isAnswering);
  readonly client: Streams;
  /** The answer given before joining. */
  #prepared: boolean | undefined;

  constructor(meeting: Meeting) {
    this.client = new Streams(meeting);
    this.client.on('changed', ({ notice }) => (this.notice = notice));
    meeting.on('joined', () => void this.#sendPrepared());
  }

  /** Sets the answer to send after joining. */
  prepareAnswer(agrees: boolean | undefined): void {
    this.#prepared = agrees;
  }

  async #sendPrepared(): Promise<void> {
    const agrees = this.#prepared;
    if (agrees === undefined) return;
    [this.#prepared, this.#isAnswering] = [undefined, true];
    // If sending fails, the server still needs an answer, so the page asks the user.
    await this.client.answer(agrees).catch(() => undefined);
    this.#isAnswering = false;
  }
}
