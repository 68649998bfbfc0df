// Firefox and Chromium in one meeting on two nodes: everything that works between two Chromiums.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { cuttable, eventually, inbound, join, leave, moves, receivesMedia, visit } from './lib/browser.mjs';
import { COLOURS, crowd } from './lib/crowd.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { addInterface } from './lib/network.mjs';
import { useRelayingCluster } from './lib/stage.mjs';

/** The minimum duration of the call: longer than the 30 s after which a browser that gets no answers gives up (RFC 7675). */
const CALL_MS = 40_000;
const [SPEAKERS, OTHERS] = [Object.keys(COLOURS).slice(0, 3), Object.keys(COLOURS).slice(3, 6)];

addInterface();
const shared = useRelayingCluster(2);
let firefox;
before(async () => (firefox = await launchFirefox()));
after(async () => firefox?.close());

/** Without a display, Firefox can't capture a screen; it shares a canvas instead. */
const sharesCanvas = (page) =>
  page.addInitScript(() => {
    navigator.mediaDevices.getDisplayMedia = async () => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 1280, height: 720 });
      const sheet = canvas.getContext('2d');
      let turn = 0;
      setInterval(() => {
        sheet.fillStyle = `hsl(${(turn += 5) % 360} 80% 50%)`;
        sheet.fillRect(0, 0, canvas.width, canvas.height);
      }, 100);
      return canvas.captureStream(10);
    };
  });

/** Waits until the videos of these participants are visible under their names. Each has its own colour. */
const showsUnderRightNames = (page, names) =>
  eventually(`${names} are on the screen under their names`, page, ({ names, colours }) => {
    const canvas = (window.probe ??= Object.assign(document.createElement('canvas'), { width: 1, height: 1 }));
    const sheet = canvas.getContext('2d', { willReadFrequently: true });
    const { tiles } = window.plenary.debug();
    return names.every((name) => {
      const mid = tiles.find((tile) => tile.name === name)?.slotMid;
      const video = document.querySelector(`video[data-slot-mid="${mid}"]`);
      if (video === null || video.videoWidth === 0) return false;
      // The moving mark is in the middle; the corner only has the colour.
      sheet.drawImage(video, 2, 2, 8, 8, 0, 0, 1, 1);
      const seen = sheet.getImageData(0, 0, 1, 1).data;
      return colours[name].every((value, at) => Math.abs(value - seen[at]) < 60);
    });
  }, { names, colours: COLOURS });

const hasScreen = (page, there) =>
  eventually(there ? 'the screen is visible' : 'the screen is gone', page, (there) => {
    const shown = window.plenary.debug().tiles.filter(({ source, slotMid }) => source === 'screen' && slotMid !== null);
    return shown.length === Number(there) && shown.every(({ slotMid }) => document.querySelector(`video[data-slot-mid="${slotMid}"]`).videoWidth > 0);
  }, there);

test('Firefox and Chromium receive each other across two nodes', { timeout: 360_000 }, async (t) => {
  const [first, second] = shared.cluster.nodes;
  const ada = await join(await visit(shared.browser, first.url, { prepare: cuttable }), 'Ada');
  const prepare = (page) => Promise.all([cuttable(page), sharesCanvas(page)]);
  const fox = await join(await visit(firefox, second.url, { prepare }), 'Fox');
  const from = performance.now();
  const both = () => Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(fox, 'Fox')]);
  await both();

  await t.test('screen sharing works in both directions', async () => {
    for (const [sharer, viewer] of [[ada, fox], [fox, ada]]) {
      await sharer.getByTestId('screen').click();
      await hasScreen(viewer, true);
      await sharer.getByTestId('screen').click();
      await hasScreen(viewer, false);
    }
    await both();
  });

  await t.test('a page reconnects after it has lost its node', async () => {
    for (const page of [fox, ada]) {
      await moves(page, 'the page', () => page.evaluate(() => window.cut()));
      await both();
    }
  });

  await t.test('active speakers are visible under the right names', async () => {
    const people = await crowd(first.url.split('/').at(-1), Object.fromEntries([...SPEAKERS, ...OTHERS].map((name) => [name, first.origin])));
    for (const speakers of [SPEAKERS, OTHERS, SPEAKERS]) {
      people.talk(speakers);
      await showsUnderRightNames(fox, speakers);
    }
    await people.close();
  });

  while (performance.now() - from < CALL_MS) await both();
  for (const entry of await inbound(fox)) {
    if (entry.kind === 'video' && entry.framesDecoded > 0) assert.ok(entry.frameWidth >= 160, JSON.stringify(entry));
  }
  await leave(fox);
  await eventually('Fox has no tile any more', ada, () => !window.plenary.debug().tiles.some(({ name }) => name === 'Fox'));
  assert.deepEqual([...ada.faults, ...fox.faults], []);
});
