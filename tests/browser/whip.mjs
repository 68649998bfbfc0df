// Standard clients that don't know Plenary's signalling: one publishes on a node (WHIP), one subscribes on another
// (WHEP).
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { eventually, join, receivesMedia, until, visit } from './lib/browser.mjs';
import { useRelayingCluster } from './lib/stage.mjs';
import { connectStandardClient, received } from './lib/whip.mjs';

const shared = useRelayingCluster(2);

test('a WHEP client receives a WHIP publisher on another node', { timeout: 180_000 }, async () => {
  const [first, second] = shared.cluster.nodes;
  const guest = await join(await visit(shared.browser, second.url, { devices: false }), 'Guest');
  const publisher = await connectStandardClient(shared.browser, first.url, 'whip', { sender: true });
  await receivesMedia(guest, 'the guest');
  const viewer = await connectStandardClient(shared.browser, second.url, 'whep', { sender: false });
  await until('the WHEP client receives video', async () => (await received(viewer.page)).frames > 30);
  await until('the WHEP client receives audio', async () => (await received(viewer.page)).energy > 1e-4);
  const status = await publisher.page.evaluate(async (path) => (await fetch(path, { method: 'DELETE' })).status, publisher.location);
  assert.equal(status, 200);
  await eventually('the publisher has no tile any more', guest, () => window.plenary.debug().tiles.every(({ name }) => name !== 'whip'));
  assert.deepEqual(guest.faults, []);
});
