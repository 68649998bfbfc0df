// RTP timestamps that follow the fake clock, for tests of long calls.
import { CLOCK_RATE } from '../media/timeline';
import { fakePageClock } from './wait';

/** Durations in RTP ticks, around those at which a comparison modulo 2^32 fails, and three days. */
export const LONG_GAPS = [2 ** 31 - 1, 2 ** 31 + 1, 2 ** 32 - 1, 2 ** 32 + 1, 3 * 86_400 * CLOCK_RATE];

/** Returns a function that lets some ticks pass, and returns the RTP timestamp of that moment. */
export function rtpClock(start: number): (ticks: number) => number {
  let elapsed = 0;
  fakePageClock(() => (elapsed * 1000) / CLOCK_RATE);
  return (ticks) => (start + (elapsed += ticks)) % 2 ** 32;
}
