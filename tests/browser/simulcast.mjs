// A camera with three simulcast layers: each subscriber receives the one for the size of its tile, and layers without
// subscribers are not sent.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { inbound, join, visit, showsWidth } from './lib/browser.mjs';
import { useRelayingCluster } from './lib/stage.mjs';
import { reportDuration } from './lib/times.mjs';

/** The maximum time from resizing the window to the first frame of the other size, across two nodes. */
const SWITCH_MS = 1_500;

const shared = useRelayingCluster(2);

/** The rids of the layers for which a page sends frames. */
const sending = (page) =>
  page.evaluate(async () => {
    const sent = async () => new Map([...(await window.plenary.pc.getStats()).values()].filter(({ type, rid }) => type === 'outbound-rtp' && rid).map(({ rid, framesSent }) => [rid, framesSent]));
    const earlier = await sent();
    await new Promise((resolve) => setTimeout(resolve, 1000));
    return [...(await sent())].filter(([rid, frames]) => frames > earlier.get(rid)).map(([rid]) => rid).sort();
  });

/** Waits until `condition` holds for the layers that a page sends. */
async function sends(page, what, condition) {
  const until = performance.now() + 60_000;
  for (let layers = await sending(page); !condition(layers); layers = await sending(page)) assert.ok(performance.now() < until, `${what}: it sends ${layers}`);
}

test('subscribers receive the layer for the size of their tile', { timeout: 300_000 }, async (t) => {
  const [ada, bob] = [
    await visit(shared.browser, shared.cluster.nodes[0].url, { scale: 0.25 }),
    await visit(shared.browser, shared.cluster.nodes[1].url, { devices: false, viewport: { width: 400, height: 300 }, scale: 1 }),
  ];
  await join(ada, 'Ada');
  await join(bob, 'Bob');
  await showsWidth(bob, 320);
  const offers = await bob.evaluate(() => window.plenary.debug().offers);
  // Ada's browser only sends the largest layer after it has measured enough bandwidth.
  await bob.setViewportSize({ width: 1400, height: 900 });
  t.diagnostic(`the largest layer arrives for the first time after ${Math.round(await showsWidth(bob, 1280))} ms`);
  for (const [width, height, wanted] of [[800, 500, 640], [400, 300, 320], [1400, 900, 1280], [800, 500, 640], [1400, 900, 1280]]) {
    await bob.setViewportSize({ width, height });
    reportDuration(t, `a ${width} px wide window: ${wanted} px wide video`, await showsWidth(bob, wanted), SWITCH_MS);
  }
  await sends(ada, 'the largest layer must be sent', (layers) => layers.includes('h'));
  await bob.setViewportSize({ width: 400, height: 300 });
  await showsWidth(bob, 320);
  await sends(ada, 'layers without subscribers must not be sent', (layers) => layers.join() === 'l');
  const [picture] = (await inbound(bob)).filter(({ framesDecoded }) => framesDecoded > 0);
  t.diagnostic(`${picture.framesDecoded} frames, ${picture.keyFramesDecoded} of them keyframes, ${picture.freezeCount} freezes`);
  assert.equal(await bob.evaluate(() => window.plenary.debug().offers), offers, 'a change of layers must not renegotiate');
  assert.deepEqual([...ada.faults, ...bob.faults], []);
});
