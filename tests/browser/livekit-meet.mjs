// Calls as real applications hold them, on two nodes: with LiveKit Meet's options, and with the steps of the phone SDKs.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { eventually, newPage, until } from './lib/browser.mjs';
import { inBrowser, receives, servePage, socketUrl, startAll, useLiveKit } from './lib/livekit.mjs';

/** @typedef {import('playwright-core').Page} Page */

const shared = useLiveKit(2);

/** LiveKit Meet's options, with a camera that two cores can encode three times. */
const MEET = {
  adaptiveStream: true,
  dynacast: true,
  publishDefaults: { videoCodec: 'vp9', red: true, dtx: false },
  videoCaptureDefaults: { resolution: { width: 640, height: 360, frameRate: 10 } },
};
const OUTAGE_MS = 10_000;

/**
 * The codec of each track that a page receives, and its number of decoded frames or audio packets, by `NAME SOURCE`.
 *
 * @param {Page} page
 * @returns {Promise<Record<string, { codec: string, count: number }>>}
 */
const received = (page) =>
  page.evaluate(async () => {
    const tracks = {};
    for (const { name, trackPublications } of window.room.remoteParticipants.values()) {
      for (const { source, track } of trackPublications.values()) {
        const report = await track?.getRTCStatsReport();
        const stats = [...(report?.values() ?? [])].find(({ type }) => type === 'inbound-rtp');
        if (stats) tracks[`${name} ${source}`] = { codec: report.get(stats.codecId)?.mimeType, count: stats.framesDecoded ?? stats.packetsReceived };
      }
    }
    return tracks;
  });

/**
 * Waits until a page has received a few more seconds of these tracks.
 *
 * @param {Page} page
 * @param {string[]} tracks
 */
async function plays(page, tracks) {
  const before = await received(page);
  let now = before;
  await until(`${tracks.join(', ')} play`, async () => {
    now = await received(page);
    return tracks.every((track) => now[track]?.count > (before[track]?.count ?? 0) + 15);
  }).catch((error) => assert.fail(`${error.message}\nbefore: ${JSON.stringify(before)}\nnow: ${JSON.stringify(now)}`));
  for (const track of tracks) assert.equal(now[track].codec, track.endsWith('microphone') ? 'audio/opus' : 'video/VP9', track);
}

/** @param {Page} page */
const sidOf = (page) => page.evaluate(() => window.room.localParticipant.sid);

/**
 * Drops all packets between these pages and the nodes for a while.
 *
 * @param {Page[]} pages
 */
async function interrupt(pages) {
  const answers = await Promise.all(pages.map((page) => page.evaluate(() => window.room.engine.pcManager.publisher.getRemoteDescription().sdp)));
  const media = [...answers.join('').matchAll(/^a=candidate:(?:\S+ ){5}(\d+)/gmu)].map(([, port]) => port);
  const ports = new Set([...media, ...shared.origins.map((origin) => new URL(origin).port)]);
  const rules = ['udp', 'tcp'].flatMap((protocol) => [...ports].map((port) => `INPUT -p ${protocol} -m multiport --ports ${port} -j DROP`.split(' ')));
  for (const rule of rules) execFileSync('iptables', ['-A', ...rule]);
  try {
    await sleep(OUTAGE_MS / 2);
    const during = await Promise.all(pages.map(received));
    await sleep(OUTAGE_MS / 2);
    assert.deepEqual(await Promise.all(pages.map(received)), during, 'nothing arrives');
  } finally {
    for (const rule of rules) execFileSync('iptables', ['-D', ...rule]);
  }
}

test('the stock conference component holds a call of three, with two screen shares in a row and an outage', { timeout: 400_000 }, async (t) => {
  const site = await servePage('conference.mjs');
  t.after(site.stop);
  /** @type {Record<string, Page>} */
  const pages = {};
  for (const [name, node, singlePeerConnection] of [['Ada', 0, true], ['Bob', 1, true], ['Cyd', 1, false]]) {
    const page = (pages[name] = await newPage(shared.browser));
    t.after(() => page.context().close());
    await page.goto(site.origin);
    const [url, token] = [socketUrl(shared.origins[node]), await shared.key.token(name, 'meet')];
    await page.evaluate((given) => window.start(given), { url, token, options: { ...MEET, singlePeerConnection } });
  }
  const tracksFor = (name) => Object.keys(pages).flatMap((other) => (other === name ? [] : [`${other} camera`, `${other} microphone`]));
  const allPlay = () => Promise.all(Object.entries(pages).map(([name, page]) => plays(page, tracksFor(name))));
  const all = Object.values(pages);
  await allPlay();
  const sids = await Promise.all(all.map(sidOf));

  for (let share = 0; share < 2; share++) {
    await pages.Ada.getByRole('button', { name: 'Share screen' }).click();
    await Promise.all([pages.Bob, pages.Cyd].map((page) => plays(page, ['Ada screen_share'])));
    await pages.Ada.getByRole('button', { name: 'Stop screen share' }).click();
    await Promise.all(all.map((page) => page.locator('.lk-grid-layout').waitFor()));
  }
  await allPlay();

  await interrupt(all);
  await allPlay();
  await Promise.all(all.map((page) => eventually('the room is connected', page, () => window.room.state === 'connected')));
  assert.deepEqual(await Promise.all(all.map(sidOf)), sids, 'nobody has left');
  assert.deepEqual(all.flatMap((page) => page.faults), []);
});

test('a client that is alone has both connections, and can stop the transceivers of its videos as phones do', async (t) => {
  const start = (node, options) => (token) => inBrowser(shared.browser, shared.site, shared.origins[node], token, options);
  const { red } = await startAll(t, shared.key, 'phone', { red: start(0, { singlePeerConnection: false }) });
  await eventually('the second connection is up', red.page, () => window.room.engine.pcManager.subscriber.getConnectionState() === 'connected');
  const { blue } = await startAll(t, shared.key, 'phone', { blue: start(1) });
  await red.page.evaluate(() => {
    const { removeTrack } = RTCPeerConnection.prototype;
    RTCPeerConnection.prototype.removeTrack = function removeAndStop(sender) {
      removeTrack.call(this, sender);
      this.getTransceivers().find((one) => one.sender === sender).stop();
    };
  });
  const lines = () => red.page.evaluate(() => window.room.engine.pcManager.publisher.getRemoteDescription().sdp.match(/^m=/gmu).length);
  await receives(blue, 'blue', ['red']);
  const before = [await sidOf(red.page), await lines()];
  for (let round = 0; round < 3; round++) {
    await red.republish();
    await receives(blue, 'blue', ['red']);
  }
  await receives(red, 'red', ['blue']);
  assert.deepEqual([await sidOf(red.page), await lines()], before, 'the session continues, and its m-line is recycled');
});
