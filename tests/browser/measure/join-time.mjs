// Measures the time from the click on Join to the first picture on the screen, in Chromium at several round-trip times:
// `scripts/bench click`. The publisher is next to the node.
//
// JOINS is the number of joins for each figure; default: 9. ROUND_TRIPS lists the round-trip times in ms; default: 0,100,200.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { eventually, join, launch, leave, unprepared, visit } from '../lib/browser.mjs';
import { camera } from '../lib/devices.mjs';
import { startNode } from '../lib/process.mjs';
import { startSwitch } from '../lib/switch.mjs';

const JOINS = Number(process.env.JOINS ?? 9);
const ROUND_TRIPS_MS = (process.env.ROUND_TRIPS ?? '0,100,200').split(',').map(Number);
/** How long a person looks at the preview. The node also limits the rate of keyframe requests. */
const PREVIEW_MS = 2000;
/** How long a person holds the mouse button. The click is its release. */
const PRESS_MS = 80;
const PICTURE_TIMEOUT_MS = 30_000;

const median = (values) => Math.round([...values].sort((a, b) => a - b)[Math.floor(values.length / 2)]);
const smallCamera = camera({ width: 320, height: 180, frameRate: 30 });

/** In the page: marks the click, when a WebSocket opens, and when the first video frame of another participant is complete. */
function markSteps() {
  addEventListener('click', ({ timeStamp }) => performance.mark('click', { startTime: timeStamp }));
  window.WebSocket = class extends window.WebSocket {
    constructor(url) {
      super(url);
      this.addEventListener('open', () => performance.mark('open'));
    }
  };
  window.Worker = class extends window.Worker {
    constructor(...args) {
      super(...args);
      this.addEventListener('message', ({ data }) => data.type === 'source-change' && performance.mark('received'));
    }
  };
}

/**
 * In the page: `window.shown` resolves with the time at which another participant's picture is on the screen. The change that reveals the picture
 * also gets a piece of text, for which Element Timing reports when it was presented, after painting and compositing.
 */
function watchPicture() {
  window.shown = new Promise((resolve) => new PerformanceObserver((list) => resolve(list.getEntries()[0].renderTime)).observe({ type: 'element' }));
  const isVisible = (element) => element.checkVisibility({ opacityProperty: true, visibilityProperty: true });
  // A canvas beside the video shows its first frame.
  const hasPicture = (video) => video.readyState >= video.HAVE_CURRENT_DATA && [...video.parentElement.children].some(isVisible);
  const observer = new MutationObserver(() => {
    if (![...document.querySelectorAll('video[data-slot-mid]')].some(hasPicture)) return;
    observer.disconnect();
    const marker = Object.assign(document.createElement('p'), { textContent: '.', elementTiming: 'picture' });
    Object.assign(marker.style, { position: 'absolute', top: 0 });
    document.body.append(marker);
  });
  observer.observe(document, { subtree: true, attributeFilter: ['class'] });
}

/** The times until the first frame is received and shown: from the click or, without preparation, from the open WebSocket. */
async function measure(browser, url, isPrepared) {
  const prepare = (page) => Promise.all([smallCamera(page), page.addInitScript(markSteps), isPrepared || unprepared(page)]);
  const page = await visit(browser, url, { prepare, scale: 0.5 });
  await page.getByTestId('name').fill('Bob');
  await page.getByTestId('join').hover();
  await eventually('the join is prepared', page, () => performance.getEntriesByName('plenary:prepared').length > 0);
  await page.evaluate(watchPicture);
  const whenShown = page.evaluate(() => window.shown);
  await sleep(PREVIEW_MS);
  // Playwright's own click and its polling would run scripts in the page during the measurement.
  await page.mouse.down();
  await sleep(PRESS_MS);
  await page.mouse.up();
  const shown = await Promise.race([whenShown, sleep(PICTURE_TIMEOUT_MS, 0, { ref: false })]);
  assert.ok(shown > 0, 'no picture was shown');
  const [click, open, received] = await page.evaluate(() => ['click', 'open', 'received'].map((name) => performance.getEntriesByName(name).at(-1)?.startTime));
  await leave(page);
  await page.context().close();
  const from = isPrepared ? click : open;
  return { received: received - from, shown: shown - from };
}

test('click to first frame', { timeout: 3_600_000 }, async (t) => {
  const network = await startSwitch(['near', 'far']);
  const { address } = network.hosts.near;
  const node = await startNode(`[media]\nlisten = "${address}:0"`, { PLENARY__HTTP__LISTEN: `${address}:0` });
  const flags = [`--unsafely-treat-insecure-origin-as-secure=${node.origin}`];
  const [near, far] = await Promise.all([launch(flags), launch(flags, [], network.hosts.far.chromium)]);
  t.after(async () => {
    await Promise.all([near.close(), far.close()]);
    await node.stop();
    network.stop();
  });
  await join(await visit(near, node.url, { prepare: smallCamera, scale: 0.25 }), 'Ada');
  const rows = [];
  for (const roundTripMs of ROUND_TRIPS_MS) {
    await network.set('all', { delay_ms: roundTripMs / 2 });
    const [prepared, plain] = [[], []];
    while (plain.length < JOINS) {
      prepared.push(await measure(far, node.url, true));
      plain.push(await measure(far, node.url, false));
    }
    const cell = (joins) => `${median(joins.map(({ received }) => received))} / ${median(joins.map(({ shown }) => shown))}`;
    rows.push(`| ${roundTripMs} | ${cell(prepared)} | ${cell(plain)} |`);
  }
  t.diagnostic(['median ms until the first frame is received / shown', '| round trip | prepared | not prepared |', '|---:|---:|---:|', ...rows].join('\n'));
});
