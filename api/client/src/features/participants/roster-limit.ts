// Tells each session how much of a large roster we want.
import { SignalError } from '../../errors';
import type { Meeting } from '../../meeting';

export class RosterLimit {
  /** The limits that the current session and the latest join were sent. */
  #ofSession: number | undefined;
  #ofJoin: number | undefined;
  #search = '';

  constructor(
    private readonly meeting: Pick<Meeting, 'encryption' | 'request'>,
    private wanted: number | undefined,
  ) {}

  set(limit: number | undefined, search = ''): void {
    const isNewSearch = search !== this.#search;
    [this.wanted, this.#search] = [limit, search];
    this.#send(isNewSearch);
  }

  forJoin(): number | undefined {
    return (this.#ofJoin = this.#limit());
  }

  /** The limit may have changed while the join was pending. */
  joined(): void {
    this.#ofSession = this.#ofJoin;
    this.#send(this.#search !== '');
  }

  #limit(): number | undefined {
    const { wanted = Infinity } = this;
    // The key exchange has to know everyone. On the wire, the limit is an unsigned 32-bit integer.
    return this.meeting.encryption === undefined && wanted < 2 ** 32 ? Math.max(0, Math.floor(wanted)) : undefined;
  }

  #send(isNewSearch: boolean): void {
    if (isNewSearch || this.#limit() !== this.#ofSession) this.#request();
  }

  #request(): void {
    const limit = (this.#ofSession = this.#limit());
    const fields = { ...(limit !== undefined && { limit }), ...(this.#search !== '' && { search: this.#search }) };
    this.meeting.request({ type: 'limit_roster', ...fields }).catch((error: unknown) => {
      // Other errors need no retry: the next join has the limit, and older nodes always send the whole roster.
      const delayMs = error instanceof SignalError ? error.body.retry_after_ms : undefined;
      if (delayMs !== undefined) setTimeout(() => this.#request(), delayMs);
    });
  }
}
