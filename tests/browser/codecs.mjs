// Video in any codec is received by the others: one codec after another, across two nodes.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { join, leave, receivesMedia, visit, showsWidth } from './lib/browser.mjs';
import { onlyCodec } from './lib/devices.mjs';
import { useRelayingCluster } from './lib/stage.mjs';

const CODECS = ['VP8', 'VP9', 'H264', 'AV1'];

const shared = useRelayingCluster(3);

/** The codecs of the videos that a page receives. */
const arriving = (page) =>
  page.evaluate(async () => {
    const report = await window.plenary.pc.getStats();
    const pictures = [...report.values()].filter(({ type, kind, codecId }) => type === 'inbound-rtp' && kind === 'video' && codecId);
    return pictures.map(({ codecId }) => report.get(codecId).mimeType.replace('video/', ''));
  });

test(`${CODECS.join(', ')}: each is received in the size of the window`, { timeout: 300_000 }, async (t) => {
  const viewer = await visit(shared.browser, shared.cluster.nodes[1].url, { devices: false, viewport: { width: 400, height: 300 }, scale: 1 });
  await join(viewer, 'Viewer');
  for (const [turn, codec] of CODECS.entries()) {
    const publisher = await visit(shared.browser, shared.cluster.nodes[turn % 2 === 0 ? 0 : 2].url, { prepare: onlyCodec(codec), scale: 0.25 });
    await join(publisher, codec);
    await receivesMedia(viewer, `the subscriber of ${codec}`);
    assert.deepEqual(await arriving(viewer), [codec]);
    await showsWidth(viewer, 320);
    await viewer.setViewportSize({ width: 800, height: 500 });
    t.diagnostic(`${codec}: 640 wide in a larger window after ${Math.round(await showsWidth(viewer, 640))} ms`);
    await viewer.setViewportSize({ width: 400, height: 300 });
    await showsWidth(viewer, 320);
    await leave(publisher);
    assert.deepEqual(publisher.faults, []);
    await publisher.context().close();
  }
  await leave(viewer);
  assert.deepEqual(viewer.faults, []);
  await viewer.context().close();
});

/** The scalability modes of the streams that a page's camera sends; a screen has none. */
const sending = (page) =>
  page.evaluate(async () => {
    const report = await window.plenary.pc.getStats();
    return [...report.values()].filter(({ type, kind, active }) => type === 'outbound-rtp' && kind === 'video' && active).flatMap(({ scalabilityMode }) => scalabilityMode ?? []);
  });

for (const [codec, mode] of [['VP9', 'L3T3_KEY'], ['VP9', 'L3T3'], ['AV1', 'L3T3']]) {
  test(`${codec} with SVC (${mode}): each subscriber receives the layer of its window size`, { timeout: 300_000 }, async (t) => {
    const publisher = await visit(shared.browser, shared.cluster.nodes[0].url, { prepare: onlyCodec(codec, mode), scale: 0.25 });
    await join(publisher, 'Publisher');
    const watch = async (node, viewport) => {
      const viewer = await visit(shared.browser, shared.cluster.nodes[node].url, { devices: false, viewport, scale: 1 });
      await join(viewer, `Viewer ${viewport.width}`);
      await receivesMedia(viewer, `the subscriber with a ${viewport.width} px wide window`);
      return viewer;
    };
    const large = await watch(2, { width: 1300, height: 720 });
    await showsWidth(large, 1280);
    assert.deepEqual(await sending(publisher), [mode]);
    // With three tiles, each has half the width.
    const small = await watch(1, { width: 400, height: 300 });
    await showsWidth(small, 320);
    await showsWidth(large, 640);
    await large.setViewportSize({ width: 400, height: 300 });
    const down = await showsWidth(large, 320);
    await receivesMedia(large, 'the subscriber with the smallest layer');
    await large.setViewportSize({ width: 1300, height: 720 });
    t.diagnostic(`${codec} ${mode}: down after ${Math.round(down)} ms, up after ${Math.round(await showsWidth(large, 640))} ms`);
    for (const page of [publisher, large, small]) {
      await leave(page);
      assert.deepEqual(page.faults, []);
      await page.context().close();
    }
  });
}
