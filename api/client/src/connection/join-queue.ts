// A join's wait for a busy server: in a node's queue, or between attempts that the server has refused.
import { ApiError, SignalError, type PlenaryError } from '../errors';
import { TEMPORARY_ERRORS } from './backoff';

/** How long a refused join is retried by default. A change of classes is over by then. */
const BUSY_TIMEOUT_MS = 5 * 60_000;

export interface QueuePlace {
  /** At most this many people of the meeting are ahead of us. Unknown while we wait to try again. */
  ahead?: number;
}

export class JoinQueue {
  place: QueuePlace | undefined;
  #fewestAhead = Infinity;
  /** The time of the first refusal since the join last made progress. */
  #refusedAt: number | undefined;

  constructor(private readonly changed: (place: QueuePlace | undefined) => void) {}

  queued(ahead: number): void {
    if (ahead < this.#fewestAhead) [this.#fewestAhead, this.#refusedAt] = [ahead, undefined];
    this.#set({ ahead });
  }

  /** Handles a failed attempt of a first join. Returns whether to try again after `delayMs`. */
  retries(error: unknown, delayMs: number, timeoutMs = BUSY_TIMEOUT_MS): boolean {
    const { code = '' } = error as Partial<PlenaryError>;
    const isFull = code === 'NODE_FULL' && retryAfterMs(error) !== undefined;
    const isInterrupted = this.place !== undefined && [...TEMPORARY_ERRORS, 'NODE_FULL'].includes(code);
    if (!isFull && !isInterrupted) return false;
    this.#refusedAt ??= performance.now();
    if (performance.now() + delayMs > this.#refusedAt + timeoutMs) return false;
    this.#set({});
    return true;
  }

  leave(): void {
    [this.#fewestAhead, this.#refusedAt] = [Infinity, undefined];
    this.#set(undefined);
  }

  #set(place: QueuePlace | undefined): void {
    if (JSON.stringify(place) === JSON.stringify(this.place)) return;
    this.place = place;
    this.changed(place);
  }
}

/** How long the server has asked us to wait. */
export function retryAfterMs(error: unknown): number | undefined {
  if (error instanceof SignalError) return error.body.retry_after_ms;
  return error instanceof ApiError ? error.retryAfterMs : undefined;
}
