// A node fails or is stopped in the middle of a call, without a proxy: its pages continue on the other nodes, without a reload.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, leave } from './lib/browser.mjs';
import { interrupt, startCall } from './lib/interruption.mjs';
import { useCluster } from './lib/stage.mjs';

/** Generous: how long it takes is measured (`scripts/bench browser`), and depends on the machine. */
const MOST_MS = 30_000;

// On a busy machine, pages need longer to move than a node waits by default.
const shared = useCluster(3, ['--set', 'drain_seconds=120']);

test('everyone hears and sees everyone again after their node was killed', { timeout: 300_000 }, async (t) => {
  const [home] = shared.cluster.nodes;
  const pages = await startCall(shared.browser, home.url, 1);
  const seesHand = async () => {
    for (const page of pages) await eventually('the hand is there', page, () => document.querySelector('[data-testid=hand-badge]') !== null);
  };
  await pages[0].getByTestId('hand').click();
  await seesHand();
  const gaps = await interrupt(pages, () => shared.cluster.kill(home.number));
  await seesHand();
  for (const [index, { audio, video }] of gaps.entries()) {
    t.diagnostic(`page ${index + 1}${index === 0 ? ', with a warm standby' : ''}: nothing to hear for ${Math.round(audio)} ms, nothing to see for ${Math.round(video)} ms`);
    assert.ok(audio > 0 && audio < MOST_MS && video < MOST_MS, JSON.stringify({ audio, video }));
  }
  // The node keeps the place of a page that is only closed, and the next test would count it.
  for (const page of pages) await leave(page);
  await Promise.all(pages.map((page) => page.context().close()));
  await shared.cluster.start(home.number);
  await shared.cluster.untilReady(home.number);
});

test('when their node is stopped, pages offer media to another one before they join there', { timeout: 300_000 }, async (t) => {
  const [, home] = shared.cluster.nodes;
  const pages = await startCall(shared.browser, home.url);
  const gaps = await interrupt(pages, () => shared.cluster.kill(home.number, 'TERM'));
  t.diagnostic(`nothing to hear for ${gaps.map(({ audio }) => Math.round(audio)).join(', ')} ms`);
  for (const page of pages) {
    const requests = await page.evaluate(() => window.watched.requests);
    assert.deepEqual(requests.slice(0, 4), ['offer', 'join', 'offer', 'join']);
  }
});
