// A publisher that resends a packet with the same SSRC and sequence number must not change it, because those two make up the
// AES-GCM nonce (RFC 7714 §8.4).
import assert from 'node:assert/strict';
import { afterEach, test } from 'node:test';

import { join, launch, until, videoStreams, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inBrowser, useLiveKit } from './lib/livekit.mjs';
import { recordPackets } from './lib/packets.mjs';
import { losePackets, removeLoss } from './lib/shape.mjs';
import { connectStandardClient } from './lib/whip.mjs';

const LOSS = 0.2;
/** So many resent packets show that the stream is repaired. */
const REPEATS = 20;

const shared = useLiveKit(1);
afterEach(() => Promise.all(shared.browser.contexts().map((context) => context.close())));

/** The statistics of the connection on which a page publishes. */
const statisticsOf = (page) =>
  page.evaluate(async () => {
    const pc = window.plenary?.pc ?? window.pc ?? window.room.engine.pcManager.publisher;
    return [...(await pc.getStats()).values()];
  });

/** Drops packets of a page until it has resent enough of each of these kinds on their own SSRC. None may have changed. */
async function resendsUnchanged(t, page, kinds = ['audio']) {
  const isSent = (kind) => (entry) => entry.type === 'outbound-rtp' && entry.kind === kind && entry.packetsSent > 0;
  const entries = await until('the page sends', async () => {
    const all = await statisticsOf(page);
    return kinds.every((kind) => all.some(isSent(kind))) && all;
  });
  const byId = (wanted) => entries.find(({ id }) => id === wanted);
  const transport = byId(entries.find(isSent('audio')).transportId);
  assert.match(transport.srtpCipher, /GCM/u);
  const { port } = byId(byId(transport.selectedCandidatePairId).localCandidateId);
  const ssrcs = kinds.map((kind) => entries.find(isSent(kind)).ssrc);

  const recording = await recordPackets(port);
  t.after(recording.stop);
  await losePackets(port, LOSS);
  const counts = await until(`${kinds.join(' and ')} is resent`, async () => {
    const now = await recording.counts();
    return ssrcs.every((ssrc) => now[ssrc]?.repeated >= REPEATS) && now;
  }).finally(removeLoss);
  t.diagnostic(JSON.stringify(counts));
  assert.deepEqual(Object.entries(counts).filter(([, { changed }]) => changed > 0), []);
}

test('the web client with a camera', async (t) => {
  await resendsUnchanged(t, await join(await visit(shared.browser, shared.cluster.nodes[0].url), 'Ada'));
});

test('the web client with audio only, whose camera later reaches its second layer', async (t) => {
  const { url } = shared.cluster.nodes[0];
  const ada = await visit(shared.browser, url);
  await ada.getByTestId('camera').click();
  await resendsUnchanged(t, await join(ada, 'Ada'));

  await join(await visit(shared.browser, url, { devices: false }), 'Bob');
  await ada.getByTestId('camera').click();
  await until('the second layer is sent', async () => (await videoStreams(ada)).some(({ frameWidth, framesPerSecond }) => frameWidth >= 480 && framesPerSecond > 0));
});

for (const withoutRtx of [false, true]) {
  test(`a WHIP client ${withoutRtx ? 'without' : 'with'} RTX`, async (t) => {
    const { page } = await connectStandardClient(shared.browser, shared.cluster.nodes[0].url, 'whip', { sender: true, withoutRtx });
    await resendsUnchanged(t, page, withoutRtx ? ['audio', 'video'] : ['audio']);
  });
}

for (const [name, start] of Object.entries({ Chromium: launch, Firefox: launchFirefox })) {
  test(`LiveKit's client in ${name}`, async (t) => {
    const browser = await start();
    try {
      const { page } = await inBrowser(browser, shared.site, shared.origins[0], await shared.key.token('red', name));
      await resendsUnchanged(t, page);
    } finally {
      await browser.close();
    }
  });
}
