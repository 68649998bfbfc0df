// Checks that 1080p and 4K arrive in their own size across two nodes, while a small tile gets a small layer. Encoding
// them in software needs an idle machine, even at a low frame rate:
//
//   tests/browser/run measure/video-sizes.mjs
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';

import { eventually, join, launch, videoStreams, visit } from '../lib/browser.mjs';
import { startCluster, startNode } from '../lib/process.mjs';

/** @typedef {import('playwright-core').Page} Page */

const FRAME_RATE = 5;
/** The page takes its screen to have 7680×4320 pixels, so even one tile of three is large. Drawing that many would be slow. */
const LARGE = {
  devices: false,
  viewport: { width: 1280, height: 720 },
  prepare: (/** @type {Page} */ page) => page.addInitScript(() => Object.defineProperty(window, 'devicePixelRatio', { value: 6 })),
};
const SMALL = { devices: false, viewport: { width: 640, height: 480 }, scale: 0.5 };

let cluster;
let browser;
/** @type {Page[]} */
const pages = [];
before(async () => {
  cluster = await startCluster(2);
  browser = await launch([`--use-fake-device-for-media-stream=fps=${FRAME_RATE}`]);
});
afterEach(async () => {
  const faults = pages.flatMap((page) => page.faults);
  await Promise.all(pages.splice(0).map((page) => page.context().close()));
  assert.deepEqual(faults, []);
});
after(async () => {
  await browser?.close();
  await cluster?.stop();
});

/**
 * @param {string} url
 * @param {string} name
 * @param {object} options Those of `visit`.
 * @returns {Promise<Page>}
 */
async function enter(url, name, options) {
  const page = await visit(browser, url, options);
  pages.push(page);
  return join(page, name);
}

/**
 * For `prepare` of `visit`: the user has chosen this size earlier.
 *
 * @param {number} height
 * @returns {(page: Page) => Promise<unknown>}
 */
const prefers = (height) => (page) =>
  page.addInitScript((cameraQuality) => localStorage.setItem('plenary.prefs', JSON.stringify({ cameraQuality })), height);

/**
 * For `prepare` of `visit`: a 4K canvas in place of a shared screen, and no camera.
 *
 * @param {Page} page
 */
const largeScreen = (page) =>
  page.addInitScript((frameRate) => {
    localStorage.setItem('plenary.prefs', JSON.stringify({ cameraOn: false }));
    navigator.mediaDevices.getDisplayMedia = () => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 3840, height: 2160 });
      const sheet = Object.assign(canvas.getContext('2d'), { fillStyle: 'white' });
      setInterval(() => sheet.fillText('Plenary', Math.random() * 3840, Math.random() * 2160), 1000 / frameRate);
      return Promise.resolve(canvas.captureStream(frameRate));
    };
  }, FRAME_RATE);

/**
 * Waits until a page shows a video of this height in 16:9, and reports how long that took.
 *
 * @param {import('node:test').TestContext} t
 * @param {Page} page
 * @param {string} who
 * @param {number} height
 */
async function shows(t, page, who, height) {
  const [from, width] = [performance.now(), (height * 16) / 9];
  await eventually(`${who} shows ${width}×${height}`, page, (size) => {
    return [...document.querySelectorAll('video[data-slot-mid]')].some((video) => video.videoWidth === size.width && video.videoHeight === size.height);
  }, { width, height }).catch(async () => {
    assert.fail(`${who} shows no video of ${width}×${height}: ${JSON.stringify(await Promise.all(pages.map(videoStreams)))}`);
  });
  t.diagnostic(`${who} shows ${width}×${height} after ${Math.round(performance.now() - from)} ms`);
}

for (const height of [1080, 2160]) {
  test(`a camera of ${height}p fills a large tile on another node, and a small tile gets 270p`, { timeout: 300_000 }, async (t) => {
    const [first, second] = cluster.nodes;
    await enter(first.url, 'Ada', { scale: 0.25, prepare: prefers(height) });
    const large = await enter(second.url, 'Bob', LARGE);
    await shows(t, large, 'the large tile', height);
    await shows(t, await enter(second.url, 'Cleo', SMALL), 'the small tile', 270);
    await shows(t, large, 'beside it, the large tile', height);
  });
}

test('a 4K screen arrives on another node in its own size, and can be switched to motion', { timeout: 300_000 }, async (t) => {
  const [first, second] = cluster.nodes;
  const ada = await enter(first.url, 'Ada', { scale: 0.25, prepare: largeScreen });
  const bob = await enter(second.url, 'Bob', LARGE);
  await ada.getByTestId('screen').click();
  await shows(t, bob, 'Bob', 2160);
  await ada.getByTestId('screen-motion').click();
  await eventually('the encoder keeps the frame rate', ada, () => {
    return window.plenary.pc.getSenders().some((sender) => sender.getParameters().degradationPreference === 'maintain-framerate');
  });
});

test("a camera is scaled down to the operator's limit", { timeout: 300_000 }, async (t) => {
  const node = await startNode('[media]\nlisten = "127.0.0.1:0"\nworkers = 1\nmax_video_height = 720');
  t.after(() => node.stop());
  await enter(node.url, 'Ada', { scale: 0.25, prepare: prefers(1080) });
  await shows(t, await enter(node.url, 'Bob', LARGE), 'the large tile', 720);
});
