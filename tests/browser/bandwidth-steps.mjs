// The bandwidth to a browser changes in steps; the bitrate of its media follows.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { inbound, join, launch, visit, showsWidth } from './lib/browser.mjs';
import { noisyCamera } from './lib/lively.mjs';
import { startNode } from './lib/process.mjs';
import { changeLimit, limitBandwidth, removeLimit } from './lib/shape.mjs';

/** The steps in kbit/s, as in RFC 8867 §5.1, but shorter. */
const STEPS = [1_000, 2_500, 600, 1_000];
const SECONDS = 10;
/** Additional bandwidth must be found within this time, even after the estimate was too high before. */
const MAX_SECONDS = 60;
/** The interval of the statistics in milliseconds, and the number of intervals over which the bitrate is measured. */
const SAMPLE_MS = 250;
const WINDOW = 4;
/** The bitrate of a step is measured in its last seconds. */
const SETTLED_SECONDS = 6;
/** A limit with a queue of 300 ms. */
const limit = (kbps) => ({ kbps, queue: Math.round((kbps * 300) / 8) });

let node;
let browser;
before(async () => {
  [node, browser] = await Promise.all([startNode('[media]\nlisten = "127.0.0.1:0"\nworkers = 1'), launch()]);
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

/** The received media of a page so far. */
async function received(page) {
  const entries = await inbound(page);
  const sum = (key) => entries.reduce((total, entry) => total + (entry[key] ?? 0), 0);
  return { at: performance.now(), bytes: sum('bytesReceived'), frames: sum('framesDecoded'), frozen: sum('totalFreezesDuration') };
}

/** The bitrate in kbit/s between two samples. */
const rate = (from, to) => ((to.bytes - from.bytes) * 8) / (to.at - from.at);

/** Collects statistics of a page for a whole step, in which the bitrate should exceed `least` kbit/s. */
async function followStep(page, least) {
  const samples = [await received(page)];
  const lasted = () => (samples.at(-1).at - samples[0].at) / 1000;
  const settled = () => samples.find((sample) => sample.at >= samples.at(-1).at - SETTLED_SECONDS * 1000);
  const settledBitrate = () => rate(settled(), samples.at(-1));
  while (lasted() < SECONDS || (lasted() < MAX_SECONDS && settledBitrate() <= least)) {
    await new Promise((resolve) => setTimeout(resolve, SAMPLE_MS));
    samples.push(await received(page));
  }
  const [first, last] = [samples[0], samples.at(-1)];
  const bitrate = settledBitrate();
  const near = samples.findIndex((sample, index) => index >= WINDOW && Math.abs(rate(samples[index - WINDOW], sample) / bitrate - 1) <= 0.1);
  return { bitrate, after: samples[near]?.at - first.at, frozen: (last.frozen - first.frozen) / lasted(), frames: last.frames - settled().frames };
}

test('the bitrate follows the available bandwidth', { timeout: 240_000 }, async (t) => {
  const ada = await join(await visit(browser, node.url, { scale: 0.25, prepare: noisyCamera }), 'Ada');
  const bob = await join(await visit(browser, node.url, { devices: false, viewport: { width: 1400, height: 900 }, scale: 1 }), 'Bob');
  await showsWidth(bob, 1280);
  const bitrates = [];
  await limitBandwidth(bob, limit(STEPS[0]));
  for (const [index, kbps] of STEPS.entries()) {
    await changeLimit(limit(kbps));
    // More than before, and more than the next step allows: on a busy machine, that takes longer.
    const least = kbps > STEPS[index - 1] ? Math.max(bitrates[index - 1], STEPS[index + 1] ?? 0) : 0;
    const step = await followStep(bob, least);
    bitrates.push(step.bitrate);
    const share = (part) => `${Math.round(part * 100)} %`;
    t.diagnostic(`${kbps} kbit/s: ${share(step.bitrate / kbps)} used, within a tenth of that after ${Math.round(step.after)} ms, ${share(step.frozen)} of the time frozen`);
    assert.ok(step.frames > 0, `no video at ${kbps} kbit/s`);
    assert.ok(step.bitrate < kbps, `more than ${kbps} kbit/s arrived`);
  }
  await removeLimit();
  assert.ok(bitrates[0] < bitrates[1] && bitrates[1] > bitrates[2] && bitrates[2] < bitrates[3], `the bitrate does not follow the bandwidth: ${bitrates}`);
  assert.deepEqual([...ada.faults, ...bob.faults], []);
});
