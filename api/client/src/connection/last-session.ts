// The data needed to resume a call's last session on another node.
import type { Joined, ResumedSession, Resumption, StandbyNode, TrackInfo } from '../protocol/messages';
import { LATE_JOIN_MS } from './backoff';
import { serversOf, standbysOf, targetOf, type Move } from './standby';

export class LastSession {
  #last: { session: string; participant: string; ticket: string | undefined; nodes: Resumption } | undefined;
  #node: number | undefined;
  /** The time of the last join that timed out. */
  #abandonedAt = -Infinity;

  /** Lets another node resume the session without consulting the cluster. */
  get ticket(): string | undefined {
    return this.#last?.ticket;
  }

  /** Whether the clients of the meeting move to the same node. */
  get movesTogether(): boolean {
    return this.#last?.nodes.preferred !== undefined;
  }

  get standbys(): StandbyNode[] {
    return standbysOf(this.#last?.nodes);
  }

  joined({ session, participant, resume, node }: Joined): void {
    this.#node = node;
    this.#last = resume && { session, participant, ticket: resume.ticket, nodes: resume };
  }

  /** Stores a new ticket and new standbys. Returns false if there is no session to resume. */
  update(nodes: Resumption): boolean {
    this.#last &&= { ...this.#last, ticket: nodes.ticket, nodes };
    return this.#last !== undefined;
  }

  dropTicket(): void {
    if (this.#last !== undefined) this.#last.ticket = undefined;
  }

  forget(): void {
    this.#last = undefined;
  }

  /** The session to resume. Its id keeps our join from replacing a newer session in another tab or device. */
  resume(participant: string, tracks: TrackInfo[]): ResumedSession | undefined {
    return this.#last?.participant === participant ? { session: this.#last.session, tracks } : undefined;
  }

  /** The node that a move leads to, if we can reach it. `server` is that of the last session. */
  targetOf({ to, reason }: Move = {}, home: string, server: string): StandbyNode | undefined {
    if (to === undefined || targetOf(to, home) !== undefined) return to;
    // A node that moves us to another of its workers needs no URL.
    return reason === 'overloaded' && to.node === this.#node ? { ...to, url: server } : undefined;
  }

  /** The servers to try, in order of preference. `home` is the site's URL, and `server` that of the last session. */
  servers(to: StandbyNode | undefined, home: string, server: string): string[] {
    const servers = serversOf([...(to === undefined ? [] : [to]), ...this.standbys], home);
    // Without a session we know no standbys. Also try `server`, since the site's own node may have failed.
    return this.#last === undefined ? [...new Set([...servers, server])] : servers;
  }

  joinTimedOut(): void {
    this.#abandonedAt = performance.now();
  }

  /**
   * Returns whether to join again after our session was replaced. A busy node may have processed one of our own
   * timed-out joins late, which replaces the session. We rejoin only once, since another tab may really have taken
   * over.
   */
  takeBack(): boolean {
    if (performance.now() - this.#abandonedAt > LATE_JOIN_MS) return false;
    this.#abandonedAt = -Infinity;
    this.forget();
    return true;
  }
}
