// The features of LiveKit's client SDK and its conference component, between two nodes.
//
//     SCREENSHOTS=FOLDER tests/browser/run livekit-features.mjs      also stores screenshots, to be looked at
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, newPage, visit } from './lib/browser.mjs';
import { inBrowser, receives, servePage, socketUrl, startAll, useLiveKit } from './lib/livekit.mjs';
import { say, showsMessages } from './lib/panels.mjs';

const shared = useLiveKit(2);

/** Starts red on the first node and blue on the second, with these options of `page.mjs`. */
function startPair(t, red = {}, blue = {}) {
  const start = (node, options) => (token) => inBrowser(shared.browser, shared.site, shared.origins[node], token, options);
  return startAll(t, shared.key, t.name, { red: start(0, red), blue: start(1, blue) });
}

test('the stock conference component has a grid, screen sharing, chat and mute', async (t) => {
  const site = await servePage('conference.mjs');
  t.after(site.stop);
  const { url } = shared.cluster.nodes[0];
  const open = async (name, node) => {
    const page = await newPage(shared.browser);
    t.after(() => page.context().close());
    await page.goto(site.origin);
    const token = await shared.key.token(name, /meeting_\w+/u.exec(url)[0]);
    await page.evaluate((given) => window.start(given), { url: socketUrl(shared.origins[node]), token });
    return page;
  };
  const photograph = (page, name) => process.env.SCREENSHOTS && page.screenshot({ path: `${process.env.SCREENSHOTS}/livekit-${name}.png` });
  const plays = (page, selector, count) =>
    eventually(`${count} of ${selector} play`, page, ([one, number]) => [...document.querySelectorAll(one)].filter((video) => video.videoWidth > 0).length === number, [selector, count]);
  const [ada, bob] = [await open('Ada', 0), await open('Bob', 1)];
  const cyd = await join(await visit(shared.browser, url), 'Cyd');
  t.after(() => cyd.context().close());
  await plays(bob, '.lk-grid-layout video', 3);

  await ada.getByRole('button', { name: 'Microphone' }).click();
  await bob.locator('.lk-participant-tile[data-lk-audio-muted=true]', { hasText: 'Ada' }).waitFor();

  for (const page of [ada, bob]) await page.getByRole('button', { name: 'Chat' }).click();
  await cyd.keyboard.press('c');
  await ada.locator('.lk-chat-form-input').fill('Hello <b>all</b>');
  await ada.keyboard.press('Enter');
  await showsMessages(cyd, 'Cyd', ['Hello <b>all</b>']);
  await say(cyd, 'Hello Ada');
  await bob.locator('.lk-chat-entry', { hasText: 'Cyd' }).waitFor();
  assert.deepEqual(await bob.locator('.lk-message-body').allTextContents(), ['Hello <b>all</b>', 'Hello Ada']);
  await photograph(bob, 'grid');

  await ada.getByRole('button', { name: 'Share screen' }).click();
  await plays(bob, '.lk-focus-layout video[data-lk-source=screen_share]', 1);
  await photograph(bob, 'screen');
  await photograph(cyd, 'page');
  await ada.getByRole('button', { name: 'Stop screen share' }).click();
  await plays(bob, '.lk-grid-layout video', 3);
  assert.deepEqual([...ada.faults, ...bob.faults, ...cyd.faults], []);
});

test('adaptive stream selects a simulcast layer, and dynacast stops the others', async (t) => {
  const { red, blue } = await startPair(t, { width: 640, dynacast: true }, { adaptiveStream: true, singlePeerConnection: false });
  const showAt = async (width, received, layers) => {
    await blue.page.locator('video').evaluate(({ style }, pixels) => Object.assign(style, { width: `${pixels}px`, height: `${(pixels * 9) / 16}px` }), width);
    await eventually(`blue gets a width of ${received}`, blue.page, (pixels) => document.querySelector('video').videoWidth === pixels, received);
    await eventually(`red sends ${layers}`, red.page, (expected) => {
      const { encodings } = window.room.localParticipant.getTrackPublication('camera').track.sender.getParameters();
      return encodings.some(({ rid, active }) => rid === 'h' && active) === (expected === 'both');
    }, layers);
  };
  await showAt(160, 320, 'the small layer');
  await showAt(640, 640, 'both');
});

test('subscribers choose tracks, and publishers choose subscribers', async (t) => {
  const { red, blue } = await startPair(t, {}, { connect: { autoSubscribe: false } });
  const hasTracks = (count) => eventually(`blue has ${count} tracks`, blue.page, (number) => document.querySelectorAll('audio, video').length === number, count);
  await receives(blue, 'blue', ['red'], ['greetings']);
  await hasTracks(0);
  await blue.page.evaluate(() => window.room.remoteParticipants.get('id-red').getTrackPublication('camera').setSubscribed(true));
  await receives(blue, 'blue', ['red'], ['frames']);
  await hasTracks(1);
  const allow = (identity) =>
    red.page.evaluate((participantIdentity) => window.room.localParticipant.setTrackSubscriptionPermissions(false, [{ participantIdentity, allowAll: true }]), identity);
  await allow('id-someone');
  await hasTracks(0);
  await allow('id-blue');
  await receives(blue, 'blue', ['red'], ['frames']);
  await eventually('red hears blue as the active speaker, with a good connection', red.page, () =>
    window.room.activeSpeakers.some(({ name, connectionQuality }) => name === 'blue' && connectionQuality === 'excellent'));
});

test("Plenary's page gets nothing from a publisher who has chosen subscribers", async (t) => {
  const { url } = shared.cluster.nodes[1];
  const start = (token) => inBrowser(shared.browser, shared.site, shared.origins[0], token);
  const { red } = await startAll(t, shared.key, /meeting_\w+/u.exec(url)[0], { red: start });
  const page = await join(await visit(shared.browser, url, { devices: false }), 'Dan');
  t.after(() => page.context().close());
  const getsRed = (expected) => window.plenary.debug().tiles.some(({ name, slotMid }) => name === 'red' && Boolean(slotMid)) === expected;
  await eventually("the page gets red's video", page, getsRed, true);
  await red.page.evaluate(() => window.room.localParticipant.setTrackSubscriptionPermissions(false));
  await eventually("the page does not get red's video", page, getsRed, false);
});

test('eight audio and eight video tracks of one participant cross nodes', async (t) => {
  const { red, blue } = await startPair(t);
  await red.page.evaluate(async () => {
    const me = window.room.localParticipant;
    for (const { track } of [...me.trackPublications.values()]) {
      for (let number = 2; number <= 8; number += 1) await me.publishTrack(track.mediaStreamTrack.clone(), { name: `${track.kind} ${number}` });
    }
  });
  await eventually('blue receives all tracks', blue.page, () => {
    const [{ trackPublications }] = window.room.remoteParticipants.values();
    return [...trackPublications.values()].filter(({ track }) => track?.currentBitrate > 0).length === 16;
  });
  await eventually('all videos play', blue.page, () => [...document.querySelectorAll('video')].filter(({ videoWidth }) => videoWidth > 0).length === 8);
});

test('RPC, files and lossy packets cross nodes', async (t) => {
  const { red, blue } = await startPair(t);
  await blue.page.evaluate(() => {
    window.room.registerRpcMethod('greet', ({ callerIdentity, payload }) => `${payload}, ${callerIdentity}`);
    window.room.registerByteStreamHandler('file', async (reader) => (window.size = new Blob(await reader.readAll()).size));
  });
  await receives(red, 'red', ['blue'], ['greetings']);
  const reply = await red.page.evaluate(async () => {
    const me = window.room.localParticipant;
    setInterval(() => me.publishData(new Uint8Array(1), { topic: 'lossy', reliable: false, destinationIdentities: ['id-blue'] }), 100);
    await me.sendFile(new File([new Uint8Array(1_000_000)], 'file'), { topic: 'file' });
    return me.performRpc({ destinationIdentity: 'id-blue', method: 'greet', payload: 'Hello' });
  });
  assert.equal(reply, 'Hello, id-red');
  await eventually('blue has the file and a lossy packet', blue.page, () => window.size === 1_000_000 && window.packets.includes('lossy'));
});

test('frames and packets that the SDK encrypts pass through', async (t) => {
  const { red, blue } = await startPair(t, { passphrase: 'open sesame' }, { passphrase: 'open sesame' });
  await receives(blue, 'blue', ['red']);
  assert.ok(await red.page.evaluate(() => window.room.remoteParticipants.get('id-blue').isEncrypted));
});
