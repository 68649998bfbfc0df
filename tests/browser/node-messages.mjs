// Messages that a node can send during a call, simulated here: new TURN credentials, and tracks with an unsupported
// codec.
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { after, before, test } from 'node:test';

import { eventually, join, launch, visit } from './lib/browser.mjs';
import { startDev } from './lib/process.mjs';

/** The type of a STUN message that requests a relayed address (RFC 8656 §18). */
const ALLOCATE = 0x0003;

let node;
let browser;
before(async () => {
  [node, browser] = await Promise.all([startDev(), launch()]);
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

/**
 * Joins with a page. `sendFromNode` sends it a message in the name of the node; `holdUntil` keeps its messages from the node until a
 * promise is fulfilled.
 */
async function joinPage(name) {
  let sendFromNode;
  let released = Promise.resolve();
  const prepare = (page) =>
    page.routeWebSocket('**/ws', (socket) => {
      const server = socket.connectToServer();
      socket.onMessage((message) => void released.then(() => server.send(message)));
      sendFromNode = (push) => socket.send(JSON.stringify({ v: 1, seq: 1, ...push }));
    });
  const page = await join(await visit(browser, node.url, { prepare }), name);
  await eventually(`${name} is connected`, page, () => window.plenary.pc.connectionState === 'connected');
  return { page, sendFromNode, holdUntil: (promise) => void (released = promise) };
}

test('an ICE restart uses the latest relays and credentials', { timeout: 120_000 }, async (t) => {
  const relay = createSocket('udp4');
  t.after(() => relay.close());
  relay.bind(0, '127.0.0.1');
  await once(relay, 'listening');
  const requested = new Promise((resolve) => relay.on('message', (message) => message.readUInt16BE(0) === ALLOCATE && resolve()));

  const { page, sendFromNode, holdUntil } = await joinPage('Ada');
  // Chromium asks relays 50 ms after it has begun to gather candidates, and not at all if it is connected by then.
  holdUntil(requested);
  const urls = [`turn:127.0.0.1:${relay.address().port}?transport=udp`];
  sendFromNode({ type: 'ice_servers', ice_servers: [{ urls, username: '4000000000:ada', credential: 'new' }] });
  sendFromNode({ type: 'media_silent' });
  await requested;
  await eventually('Ada is connected again', page, () => window.plenary.debug().offers > 1 && window.plenary.pc.signalingState === 'stable' && window.plenary.pc.connectionState === 'connected');
  assert.deepEqual(page.faults, []);
  await page.context().close();
});

test('a tile names the codec that the browser does not support', async () => {
  const [{ page: ada, sendFromNode }, { page: bob }] = [await joinPage('Ada'), await joinPage('Bob')];
  const participant = await bob.evaluate(() => window.plenary.debug().participant);
  const tile = ada.locator(`[data-testid=tile][data-participant=${participant}]`);
  await tile.waitFor();
  sendFromNode({ type: 'unsupported', tracks: [{ participant, source: 'camera', codec: 'H265' }] });
  await tile.getByText("Your browser can't play this video (H.265)").waitFor();
  sendFromNode({ type: 'unsupported', tracks: [{ participant, source: 'microphone', codec: 'G722' }] });
  await tile.getByText("Your browser can't play this audio (G722)").waitFor();
  await tile.getByText("Your browser can't play this video").waitFor({ state: 'detached' });
  sendFromNode({ type: 'unsupported', tracks: [] });
  await tile.getByText("Your browser can't").waitFor({ state: 'detached' });
  for (const page of [ada, bob]) {
    assert.deepEqual(page.faults, []);
    await page.context().close();
  }
});
