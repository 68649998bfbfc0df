// Detects whether a node still responds. Pure.

/** A node that exchanges media with us counts as unresponsive after sending nothing for this long. */
export const PATIENCE_MS = 1_000;

/** Traffic is steady once it has needed no ping for this long. */
const STEADY_MS = 2_000;
/** The extra patience with a path without steady traffic. On a lossy link, TCP may have to resend a ping many times. */
const RETRANSMISSION_MS = 2_000;

/** The result of a check. */
export interface Health {
  /** When the check began. It covers everything that had arrived by then. */
  at: number;
  /** Whether the node counts as unresponsive. */
  isNodeSilent: boolean;
  /** `suspect`: a ping is overdue. `silent`: for longer than packet loss explains. */
  path: 'working' | 'suspect' | 'silent';
}

export class Liveness {
  #heard: number;
  #asked: number | undefined;
  /** Since when no ping was needed. */
  #steadySince: number;

  /** Times are in milliseconds, on a monotonic clock. */
  constructor(
    now: number,
    private readonly patienceMs = PATIENCE_MS,
  ) {
    this.#heard = this.#steadySince = now;
  }

  /** Whether the node was pinged, and has sent nothing since. */
  get isInDoubt(): boolean {
    return this.#asked !== undefined;
  }

  /** Records that data arrived from the node at this time. */
  heard(at: number): void {
    if (at <= this.#heard) return;
    this.#heard = at;
    if (this.isInDoubt) this.#steadySince = at;
    this.#asked = undefined;
  }

  /** After a change of network, the next silence is unlikely to be packet loss. */
  networkChanged(): void {
    this.#steadySince = -Infinity;
  }

  path(now: number): Health['path'] {
    const isSteady = this.#heard - this.#steadySince >= STEADY_MS;
    const overdueMs = now - (this.#asked ?? now) - (isSteady ? 0 : RETRANSMISSION_MS);
    if (overdueMs >= this.patienceMs / 2) return 'silent';
    return overdueMs >= this.patienceMs / 4 ? 'suspect' : 'working';
  }

  /** Returns `ask` if the caller should ping the node, which may just be idle, and `silent` if the ping timed out. */
  check(now: number): 'alive' | 'ask' | 'silent' {
    const half = this.patienceMs / 2;
    if (now - this.#heard < half) return 'alive';
    if (this.#asked === undefined) {
      this.#asked = now;
      return 'ask';
    }
    // Allow time for the response even if this check is late: timers stop in sleeping pages, and are throttled in
    // hidden ones.
    return now - this.#asked >= half ? 'silent' : 'alive';
  }
}
