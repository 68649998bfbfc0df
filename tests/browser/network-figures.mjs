// The figures of `scripts/bench network` find delays, gaps and freezes that were planted in their input.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { sum } from './lib/numbers.mjs';
import { delays } from './measure/network/delay.mjs';
import { figures, recovery } from './measure/network/figures.mjs';

const series = (count, item) => Array.from({ length: count }, (_, index) => item(index));
const later = (samples, ms) => samples.map(([at, value]) => [at + ms, value]);

const CAPTURED = {
  frames: series(300, (index) => [33 * index, index % 120]),
  levels: series(1000, (index) => [10 * index, Math.abs(Math.sin(index ** 2))]),
};
const PERIOD = { start: 3000, end: 9000, outputMs: 20 };

test('delay and lip sync follow from the content', () => {
  const found = delays(CAPTURED, { frames: later(CAPTURED.frames, 90), levels: later(CAPTURED.levels, 130) }, PERIOD);
  assert.deepEqual([found.video_delay_ms, found.audio_delay_ms, found.lip_sync_ms, found.lip_sync_p90_ms], [90, 160, -70, 70]);
});

test('audio that was not captured has no delay', () => {
  const levels = series(1000, (index) => [10 * index, index % 7]);
  assert.equal(delays(CAPTURED, { frames: [], levels }, PERIOD).audio_delay_ms, undefined);
});

/** One tick for each character: a letter names the stream that plays, and a dot is a second without any. */
const ticksOf = (streams) =>
  [...streams].map((id, second) => ({
    from: 1000 * second,
    to: 1000 * (second + 1),
    ms: 1000,
    audio: { totalSamplesReceived: id === '.' ? 0 : 48_000, concealedSamples: 0 },
    video: { id, height: 360, framesDecoded: id === '.' ? 0 : 30, totalFreezesDuration: 0, totalPausesDuration: 0 },
  }));

test('a gap counts even if it ends in another stream, or never', () => {
  for (const [streams, seconds] of [['aaaa..bbbb', 2], ['aaaaaaaa..', Infinity]]) {
    const { missing_pct, frozen_pct } = figures(ticksOf(streams));
    assert.deepEqual([missing_pct, frozen_pct], [20, 20]);
    assert.deepEqual(Object.values(recovery(ticksOf(streams), 1000 * streams.indexOf('.'))), [seconds, seconds, seconds]);
  }
});

/** One tick for each list of the gaps between its frames, in ms. */
const ticksWithGaps = (...lists) =>
  lists.map((gaps) => ({
    ms: sum(gaps),
    audio: {},
    video: { framesDecoded: gaps.length, totalInterFrameDelay: sum(gaps) / 1000, totalSquaredInterFrameDelay: sum(gaps, (ms) => (ms / 1000) ** 2) },
  }));

test('a hitch that is too short for a freeze shows in the deviation of the frame gaps', () => {
  const deviation = (...lists) => Math.round(figures(ticksWithGaps(...lists)).frame_gap_sd_ms);
  const even = series(5, () => 30);
  assert.equal(deviation(even, even), 0);
  // One gap in ten is 100 ms longer: 100 × √(0.1 × 0.9).
  assert.equal(deviation(even, even.with(2, 130)), 30);
  assert.equal(deviation([]), NaN);
});
