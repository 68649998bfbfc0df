// Extends the 32-bit RTP timestamps of a video slot to numbers that never wrap around.
//
// A comparison modulo 2^32 is wrong for timestamps that are more than 6 h 38 min apart, and a slot can go that long
// without reporting a frame. Its timestamps follow the node's clock in the meantime, so the page's clock tells how often
// they have wrapped.

/** RTP clock rate of video (RFC 7741 §4.1). */
export const CLOCK_RATE = 90_000;

export class Timeline {
  /** How far the extended timestamps are ahead of the page's clock. */
  #offset: number | undefined;

  extend(timestamp: number): number {
    const ticks = Math.round((performance.now() * CLOCK_RATE) / 1000);
    const expected = ticks + (this.#offset ??= timestamp - ticks);
    const ahead = (timestamp - expected) | 0;
    // The page's clock can be slow or stand still.
    this.#offset += Math.max(ahead, 0);
    return expected + ahead;
  }
}
