// What a call keeps of its last session, in order to continue it elsewhere.
import type { Joined, Resumption, StandbyNode } from '../protocol/messages';
import { LATE_JOIN_MS } from './backoff';
import { serversOf } from './standby';

export class LastSession {
  #last: { session: string; participant: string; ticket: string | undefined; standbys: StandbyNode[] } | undefined;
  /** When a join timed out without an answer. */
  #abandonedAt = -Infinity;

  /** With it, another node continues the session without asking the cluster. */
  get ticket(): string | undefined {
    return this.#last?.ticket;
  }

  joined({ session, participant, resume }: Joined): void {
    this.#last = resume && { session, participant, ...resume };
  }

  /** Takes a new ticket and other standbys. Returns false if there is no session that they could belong to. */
  update({ ticket, standbys }: Resumption): boolean {
    this.#last &&= { ...this.#last, ticket, standbys };
    return this.#last !== undefined;
  }

  dropTicket(): void {
    if (this.#last !== undefined) this.#last.ticket = undefined;
  }

  forget(): void {
    this.#last = undefined;
  }

  /** The session to continue, so that another tab or device that has taken over since is not replaced. */
  idFor(participant: string): string | undefined {
    return this.#last?.participant === participant ? this.#last.session : undefined;
  }

  /** Where to continue, in order of preference. `home` is the URL of the site, and `server` where the session was. */
  servers(to: StandbyNode | undefined, home: string, server: string): string[] {
    const servers = serversOf([...(to === undefined ? [] : [to]), ...(this.#last?.standbys ?? [])], home);
    // The standbys are forgotten together with the session, and the node of the site may have failed.
    return this.#last === undefined ? [...new Set([...servers, server])] : servers;
  }

  joinTimedOut(): void {
    this.#abandonedAt = performance.now();
  }

  /**
   * The session was replaced. Returns whether to join anew: a busy node may have carried out a join that we gave up after the next
   * one. That is only assumed once, since it may have been another tab after all.
   */
  takeBack(): boolean {
    if (performance.now() - this.#abandonedAt > LATE_JOIN_MS) return false;
    this.#abandonedAt = -Infinity;
    this.forget();
    return true;
  }
}
