// Measures whether a page's memory grows in a long call with 25 tiles, in Chromium: `scripts/bench heap`.
//
// MINUTES is the length of the call; default: 10.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { eventually, join, visit } from '../lib/browser.mjs';
import { COLOURS, crowd } from '../lib/crowd.mjs';
import { useCluster } from '../lib/stage.mjs';

const MINUTES = Number(process.env.MINUTES ?? 10);
const MAX_GROWTH_MB = 5;
/** How long each speaker talks. Every change of speaker updates the page. */
const TURN_MS = 3000;
const NAMES = Object.keys(COLOURS);

const shared = useCluster(1);

/** The page's reachable JavaScript and DOM memory in MB, and its numbers of DOM nodes and event listeners. */
async function measure(devtools) {
  await devtools.send('HeapProfiler.collectGarbage');
  const { usedSize, embedderHeapUsedSize } = await devtools.send('Runtime.getHeapUsage');
  const { nodes, jsEventListeners } = await devtools.send('Memory.getDOMCounters');
  return { megabytes: (usedSize + embedderHeapUsedSize) / 1e6, nodes, listeners: jsEventListeners };
}

test('the heap of a page with 25 tiles', { timeout: (MINUTES + 5) * 60_000 }, async (t) => {
  const [{ origin, url }] = shared.cluster.nodes;
  const people = Object.fromEntries(NAMES.map((name) => [name, origin]));
  const crowds = await Promise.all([1, 2, 3].map(() => crowd(url.split('/').at(-1), people)));
  const page = await join(await visit(shared.browser, url, { viewport: { width: 1920, height: 1080 }, drawsVideos: true }), 'Ada');
  await eventually('25 tiles, with 24 received videos', page, () => {
    const videos = window.plenary.debug().slots.filter(({ kind, shown }) => kind === 'video' && shown !== null);
    return document.querySelectorAll('[data-testid=tile]').length === 25 && videos.length === 24;
  });
  const devtools = await page.context().newCDPSession(page);
  const samples = [await measure(devtools)];
  for (let turn = 0; samples.length <= MINUTES; turn++) {
    for (const [index, one] of crowds.entries()) one.talk(index === turn % crowds.length ? [NAMES[turn % NAMES.length]] : []);
    await sleep(TURN_MS);
    if ((turn + 1) * TURN_MS >= samples.length * 60_000) samples.push(await measure(devtools));
  }
  const rows = samples.map(({ megabytes, nodes, listeners }, minute) => `| ${minute} | ${megabytes.toFixed(2)} | ${nodes} | ${listeners} |`);
  t.diagnostic(['', '| minute | heap, MB | DOM nodes | listeners |', '|---:|---:|---:|---:|', ...rows].join('\n'));
  assert.equal(await page.getByTestId('tile').count(), 25);
  await Promise.all(crowds.map((one) => one.close()));
  const growth = samples.at(-1).megabytes - samples[0].megabytes;
  assert.ok(growth < MAX_GROWTH_MB, `the heap grew by ${growth.toFixed(1)} MB`);
});
