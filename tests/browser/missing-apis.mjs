// Removes APIs from Chromium that other browsers lack. Participants must still receive each other, and after the
// sources of all slots have changed, every video must be under the right name. If the browser provides the metadata of
// encoded frames and their display times, this must also hold during the change; otherwise a name may appear slightly
// early or late.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, join, launch, leave, newPage, receivesMedia, visit } from './lib/browser.mjs';
import { COLOURS, crowd } from './lib/crowd.mjs';
import { startDev } from './lib/process.mjs';
import { watchScreen } from './lib/screen.mjs';
import { controlSubscriptions } from './lib/steer.mjs';

/** What is removed in the page and in its worker, with the versions that lack it. */
const LACKING = {
  'metadata of decoded frames (Firefox, Safari)': "without('VideoFrame', 'metadata')",
  'VideoFrame (Firefox before 130, Safari before 16.4)': 'delete globalThis.VideoFrame',
  'other APIs that some browsers lack': `
    without('RTCRtpReceiver', 'jitterBufferTarget');
    without('RTCPeerConnection', 'connectionState', 'onconnectionstatechange', 'onicecandidateerror');
    without('RTCRtpTransceiver', 'getHeaderExtensionsToNegotiate', 'setHeaderExtensionsToNegotiate', 'setCodecPreferences');
    without('MediaStreamTrack', 'contentHint');
    delete globalThis.AudioContext;
    if (globalThis.AbortSignal) delete AbortSignal.timeout;`,
};

/** Without these, the page does not know to which participant a frame belongs, or when it is displayed. */
const SILENT = {
  'requestVideoFrameCallback (Firefox before 132)': "without('HTMLVideoElement', 'requestVideoFrameCallback', 'cancelVideoFrameCallback')",
  'metadata of encoded frames (Firefox before 145, Safari before 26)': "without('RTCEncodedVideoFrame', 'getMetadata')",
  'RTCRtpScriptTransform (Chromium before 141, Firefox before 117)': 'delete globalThis.RTCRtpScriptTransform',
};
SILENT['all of these'] = [...Object.values(LACKING), ...Object.values(SILENT)].join(';');

const WITHOUT = `
  const without = (type, ...names) => {
    for (const name of names) if (globalThis[type]) delete globalThis[type].prototype[name];
  };`;

/** The slots show one half of the participants, then the other. */
const NAMES = Object.keys(COLOURS);
const HALVES = [NAMES.slice(0, 4), NAMES.slice(4)];
/** So many consecutive screenshots must show every video under the right name. */
const IN_A_ROW = 10;

let node;
let browser;
let participants;
before(async () => {
  [node, browser] = await Promise.all([startDev(), launch()]);
  participants = await crowd(node.url.split('/').at(-1), Object.fromEntries(NAMES.map((name) => [name, node.origin])));
});
after(async () => {
  await browser?.close();
  await participants?.close();
  await node?.stop();
});

const subscriptionsTo = (participants) => ({
  audio: true,
  video: { mode: 'tracks', tracks: participants.map((participant) => ({ participant, source: 'camera', width: 320, height: 180 })) },
});

/** Joins with a page that lacks some APIs, and which draws videos if its screen matters; also returns a function that sets its subscriptions. */
async function joinPage(name, lacking, drawsVideos) {
  let setSubscriptions;
  const prepare = async (page) => {
    const script = `{${WITHOUT}\n${lacking}\n}`;
    await page.addInitScript(script);
    await page.route('**/gate.worker*.js', async (route) => {
      const response = await route.fetch();
      await route.fulfill({ response, body: `${script}\n${await response.text()}` });
    });
    setSubscriptions = await controlSubscriptions(page);
  };
  const page = await join(await visit(browser, node.url, { prepare, viewport: { width: 800, height: 500 }, drawsVideos }), name);
  return { page, setSubscriptions, id: await page.evaluate(() => window.plenary.debug().participant) };
}

/** Waits until all of `names` are visible and no video is under a wrong name. */
async function showsUnderRightNames(page, screen, names) {
  await eventually(`${names} are on the screen`, page, (names) => {
    const { tiles } = window.plenary.debug();
    return names.every((name) => tiles.some((tile) => tile.name === name && tile.slotMid !== null));
  }, names);
  const { seen } = screen;
  let from = { frames: seen.frames, wrong: seen.wrong.length };
  seen.names.clear();
  const ends = performance.now() + 60_000;
  while (seen.frames < from.frames + IN_A_ROW || !names.every((name) => seen.names.has(name))) {
    assert.ok(performance.now() < ends, `${names} are not visible under their names: ${JSON.stringify([...seen.names])}, ${JSON.stringify(seen.wrong.slice(-4))}`);
    if (seen.wrong.length > from.wrong) {
      from = { frames: seen.frames, wrong: seen.wrong.length };
      seen.names.clear();
    }
    await new Promise((resolve) => setTimeout(resolve, 50));
  }
}

for (const [what, lacking] of Object.entries({ ...LACKING, ...SILENT })) {
  test(`without ${what}`, { timeout: 240_000 }, async (t) => {
    const [ada, bob] = await Promise.all([joinPage('Ada', lacking, true), joinPage('Bob', lacking)]);
    participants.talk([]);
    await Promise.all([ada.setSubscriptions(subscriptionsTo([bob.id])), bob.setSubscriptions(subscriptionsTo([ada.id]))]);
    await Promise.all([receivesMedia(ada.page, 'Ada'), receivesMedia(bob.page, 'Bob')]);
    await leave(bob.page);
    // The video of her own camera would be taken for another participant's.
    await ada.page.getByTestId('camera').click();
    await eventually('only Ada and the crowd are left', ada.page, (count) => document.querySelectorAll('[data-testid=tile]').length === count, NAMES.length + 1);

    const screen = await watchScreen(ada.page, COLOURS);
    for (const half of [...HALVES, HALVES[0]]) {
      participants.talk(half.slice(0, 3));
      await ada.setSubscriptions(subscriptionsTo(half.map((name) => participants.ids[name])));
      await showsUnderRightNames(ada.page, screen, half);
    }
    const { wrong, pictures } = await screen.stop();
    t.diagnostic(`${wrong.length} of ${pictures} videos under a wrong name`);
    if (what in LACKING) assert.deepEqual(wrong, []);
    await leave(ada.page);
    for (const { page } of [ada, bob]) {
      assert.deepEqual(page.faults, []);
      await page.context().close();
    }
  });
}

for (const [how, script] of Object.entries({ missing: 'delete window.RTCPeerConnection', undefined: 'window.RTCPeerConnection = undefined' })) {
  test(`a browser whose WebRTC is ${how} is told so, and opens no device`, async () => {
    const page = await newPage(browser);
    await page.addInitScript(`${script}; navigator.mediaDevices.getUserMedia = () => void (window.hasAsked = true);`);
    await page.goto(node.url);
    await page.getByRole('heading', { name: "This browser can't make calls" }).waitFor();
    await eventually("the call's code has run", page, () => window.plenary !== undefined);
    assert.deepEqual([await page.getByTestId('join').count(), await page.evaluate(() => window.hasAsked), page.faults], [0, undefined, []]);
    await page.context().close();
  });
}
