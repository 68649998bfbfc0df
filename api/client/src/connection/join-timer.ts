// Abandons a session whose join gets no answer.
import { WAITING_TIMEOUT_MS } from './backoff';
import type { LastSession } from './last-session';
import type { Session } from './session';

export class JoinTimer {
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(private readonly last: LastSession) {}

  restart(session: Session, timeoutMs: number): void {
    this.stop();
    this.#timer = setTimeout(() => this.abandon(session), timeoutMs);
  }

  /** Admission can take long, so time out only if the server stops repeating `waiting`. */
  awaitAdmission(session: Session): void {
    this.stop();
    this.#timer = setTimeout(() => session.dispose(), WAITING_TIMEOUT_MS);
  }

  /** The node may still process the join later. */
  abandon(session: Session): void {
    this.last.joinTimedOut();
    session.dispose();
  }

  stop(): void {
    clearTimeout(this.#timer);
  }
}
