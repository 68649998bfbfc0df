import { expect, it } from 'vitest';

import { LONG_GAPS, rtpClock } from '../testing/rtp-time';
import { CLOCK_RATE, Timeline } from './timeline';

it('extends timestamps on both sides of a wrap, in any order', () => {
  const timeline = new Timeline();
  expect([2 ** 32 - 5, 7, 2 ** 32 - 1].map((one) => timeline.extend(one) - 2 ** 32)).toEqual([-5, 7, -1]);
});

it.each(LONG_GAPS)('counts the wraps in %d ticks without a timestamp', (gap) => {
  const [timeline, after] = [new Timeline(), rtpClock(1000)];
  expect([0, gap, gap].map((ticks) => timeline.extend(after(ticks)))).toEqual([1000, 1000 + gap, 1000 + 2 * gap]);
});

it("follows the timestamps while the page's clock stands still", () => {
  rtpClock(0);
  const timeline = new Timeline();
  const hours = Array.from({ length: 30 }, (_, hour) => hour * 3600 * CLOCK_RATE);
  expect(hours.map((time) => timeline.extend(time % 2 ** 32))).toEqual(hours);
});
