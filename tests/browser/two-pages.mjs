// Two participants on one node receive each other, and joining is fast.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { clickToFrame, eventually, inbound, join, launch, leave, receivesMedia, visit } from './lib/browser.mjs';
import { median, quantile, setting } from './lib/numbers.mjs';
import { startDev } from './lib/process.mjs';
import { CHECK_LIMITS, reportDuration } from './lib/times.mjs';

const JOINS = setting('JOINS', CHECK_LIMITS ? 20 : 3);
/** The maximum median time from the click on Join to the first frame. */
const JOIN_MS = 1000;

let node;
let browser;
before(async () => {
  [node, browser] = await Promise.all([startDev(), launch()]);
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

test('two pages on one node receive each other', async () => {
  const ada = await join(await visit(browser, node.url), 'Ada');
  await assert.rejects(receivesMedia(ada, 'Ada', 1, 1000), /not in 1000 ms/, 'there is no other participant yet');
  const bob = await join(await visit(browser, node.url), 'Bob');
  await Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  await eventually("Ada's tile for Bob has a video", ada, () => window.plenary.debug().tiles.some(({ label, slotMid }) => label === 'Bob' && slotMid !== null));
  for (const entry of await inbound(ada)) {
    if (entry.kind === 'video' && entry.framesDecoded > 0) assert.ok(entry.frameWidth >= 160, JSON.stringify(entry));
  }
  await leave(bob);
  await eventually('Bob has no tile any more', ada, () => !window.plenary.debug().tiles.some(({ name }) => name === 'Bob'));
  assert.deepEqual([...ada.faults, ...bob.faults], []);
  await Promise.all([ada.context().close(), bob.context().close()]);
});

/** The number of the page's video slots that filter frames of previous sources, and the number of all video slots. */
const filteringSlots = (page) =>
  page.evaluate(() => {
    const slots = window.plenary.pc.getTransceivers().filter(({ direction, receiver }) => direction === 'recvonly' && receiver.track.kind === 'video');
    return [slots.filter(({ receiver }) => receiver.transform !== null).length, slots.length];
  });

/** Before the page loads: makes its worker available as `window.worker`. */
const exposeWorker = (page) =>
  page.addInitScript(() => {
    window.Worker = class extends window.Worker {
      constructor(...args) {
        super(...args);
        window.worker = this;
      }
    };
  });

test('video also works if the worker does not load or fails', async () => {
  const ada = await join(await visit(browser, node.url, { prepare: exposeWorker }), 'Ada');
  assert.deepEqual(await filteringSlots(ada), [4, 4]);
  const without = async (page) => page.route('**/gate.worker*', (route) => route.abort());
  const bob = await join(await visit(browser, node.url, { prepare: without }), 'Bob');
  assert.deepEqual(await filteringSlots(bob), [0, 4]);
  await receivesMedia(bob, 'Bob');

  await ada.evaluate(() => window.worker.dispatchEvent(new ErrorEvent('error')));
  await eventually('Ada is connected again without the worker', ada, () => window.plenary.debug().state === 'live' && window.plenary.pc.getReceivers().every(({ transform }) => transform === null));
  assert.deepEqual(await filteringSlots(ada), [0, 4]);
  await receivesMedia(ada, 'Ada');
  await Promise.all([ada.context().close(), bob.context().close()]);
});

test(`${JOINS} joins: click to first frame`, async (t) => {
  const ada = await join(await visit(browser, node.url, { scale: 1 }), 'Ada');
  await eventually('Ada is connected', ada, () => window.plenary.pc.connectionState === 'connected');
  const offers = await ada.evaluate(() => window.plenary.debug().offers);
  const times = [];
  for (let count = 0; count < JOINS; count++) {
    const page = await join(await visit(browser, node.url, { scale: 1 }), `Guest ${count}`);
    times.push(await clickToFrame(page));
    await leave(page);
    await page.context().close();
  }
  const shown = times.map((time) => Math.round(time));
  t.diagnostic(`click to first frame: p95 ${Math.round(quantile(times, 0.95))} ms, all ${shown.join(' ')}`);
  reportDuration(t, 'click to first frame, median', median(times), JOIN_MS);
  assert.equal(await ada.evaluate(() => window.plenary.debug().offers), offers, 'joins and leaves of others must not renegotiate');
  await ada.context().close();
});
