// Detects whether a node still responds. Pure.

/** A node that exchanges media with us counts as unresponsive after sending nothing for this long. */
export const PATIENCE_MS = 1_000;

export class Liveness {
  #heard: number;
  #asked: number | undefined;

  /** Times are in milliseconds, on a monotonic clock. */
  constructor(
    now: number,
    private readonly patienceMs = PATIENCE_MS,
  ) {
    this.#heard = now;
  }

  /** Whether the node was pinged, and has sent nothing since. */
  get isInDoubt(): boolean {
    return this.#asked !== undefined;
  }

  /** Records that data arrived from the node at this time. */
  heard(at: number): void {
    if (at <= this.#heard) return;
    this.#heard = at;
    this.#asked = undefined;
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
