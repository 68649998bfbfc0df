// Cameras of any size arrive in a large tile, and in the recording, in their own size.
import assert from 'node:assert/strict';
import { after, afterEach, before, test } from 'node:test';

import { cuttable, eventually, join, launch, moves, receivesMedia, until, videoStreams, visit } from './lib/browser.mjs';
import { camera } from './lib/devices.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { addInterface } from './lib/network.mjs';
import { startDev } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';

const LARGE_WINDOW = { viewport: { width: 1280, height: 720 }, scale: 1 };
/** On a busy machine, Firefox would scale its camera down, and take late feedback for a lack of bandwidth. */
const STEADY_FIREFOX = {
  'media.navigator.video.default_fps': 10,
  'media.peerconnection.video.lock_scaling': true,
  'media.peerconnection.video.min_bitrate_estimate': 2_000_000,
};

let node;
let chromium;
let firefox;
const pages = [];
before(async () => {
  addInterface();
  // The composite would be created beside the next test.
  process.env.PLENARY__RECORDING__COMPOSE = 'false';
  node = await startDev();
  [chromium, firefox] = await Promise.all([launch(), launchFirefox(STEADY_FIREFOX)]);
});
afterEach(async () => {
  const faults = pages.flatMap((page) => page.faults);
  await Promise.all(pages.splice(0).map((page) => page.context().close()));
  assert.deepEqual(faults, []);
});
after(async () => {
  await Promise.all([chromium?.close(), firefox?.close()]);
  await node?.stop();
});

async function enter(browser, url, name, options) {
  const page = await visit(browser, url, options);
  pages.push(page);
  return join(page, name);
}

const showsSize = (page, who, width, height) =>
  eventually(`${who} shows a video of ${width}×${height}`, page, ([width, height]) => {
    return [...document.querySelectorAll('video[data-slot-mid]')].some((video) => video.videoWidth === width && video.videoHeight === height);
  }, [width, height]).catch(async () => {
    assert.fail(`${who} shows no video of ${width}×${height}: ${JSON.stringify(await Promise.all(pages.map(videoStreams)))}`);
  });

/** For `prepare` of `visit`, with more preparations. */
const withCamera = (width, height, ...more) => async (page) => {
  for (const prepare of [camera({ width, height, frameRate: 10 }), ...more]) await prepare(page);
};

// One direction at a time: a page that encodes 720p on a busy machine sends late feedback, and is taken to lack bandwidth.
for (const [from, to] of [['Chromium', 'Firefox'], ['Firefox', 'Chromium']]) {
  for (const [width, height] of [[320, 180], [640, 480], [1280, 720]]) {
    test(`a camera of ${width}×${height} in ${from} is shown in ${to} and recorded in that size`, { timeout: 300_000 }, async () => {
      const browsers = { Chromium: chromium, Firefox: firefox };
      const { token } = await post(node.origin, '/api/auth/guest', { name: 'Host' });
      const { id } = await post(node.origin, '/api/meeting', { meeting_name: 'Sizes', meeting_type: 'instant', guests_allowed: true }, token);
      await post(node.origin, `/api/meeting/${id}/start`, {}, token);
      const url = `${node.origin}/m/${id}`;
      const publisher = await enter(browsers[from], url, 'Ada', { scale: 0.25, prepare: withCamera(width, height) });
      const subscriber = await enter(browsers[to], url, 'Bob', { ...LARGE_WINDOW, devices: false });
      await showsSize(subscriber, to, width, height);

      const recordings = `/api/meeting/${id}/recordings`;
      await post(node.origin, `${recordings}/start`, {}, token);
      await publisher.getByTestId('consent-agree').click();
      await eventually('Ada has agreed', publisher, () => document.querySelector('[data-testid=consent-agree]') === null);
      await receivesMedia(subscriber, 'Bob');
      await post(node.origin, `${recordings}/stop`, {}, token);
      const ready = await until('the recording is ready', async () => (await ask('GET', node.origin, recordings, { token })).recordings.find(({ status }) => status === 'ready'));
      const { tracks } = await ask('GET', node.origin, `${recordings}/${ready.id}`, { token });
      assert.deepEqual(tracks.filter(({ source }) => source === 'camera').map((track) => [track.width, track.height]), [[width, height]]);
    });
  }
}

test('the layers follow a camera that changes its size, also on the next connection', { timeout: 300_000 }, async () => {
  const ada = await enter(chromium, node.url, 'Ada', { scale: 0.25, prepare: withCamera(640, 480, cuttable) });
  const bob = await enter(chromium, node.url, 'Bob', { ...LARGE_WINDOW, devices: false });
  const resize = async (width, height) => {
    await ada.evaluate((size) => window.plenary.pc.getSenders().find(({ track }) => track?.kind === 'video').track.applyConstraints(size), { width, height, frameRate: 10 });
    await showsSize(bob, 'Bob', width, height);
  };
  await showsSize(bob, 'Bob', 640, 480);
  await resize(320, 180);
  await moves(ada, 'Ada', () => ada.evaluate(() => window.cut()));
  await resize(360, 480);
});
