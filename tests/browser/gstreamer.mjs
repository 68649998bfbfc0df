// GStreamer publishes by WHIP on one node, and a page on the other node receives it. That its session lasts without
// connectivity checks is tested in node/media/tests/scenarios/encoders.rs.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';

import { eventually, join, receivesMedia, visit } from './lib/browser.mjs';
import { addInterface } from './lib/network.mjs';
import { useRelayingCluster } from './lib/stage.mjs';

const PUBLISHER = fileURLToPath(new URL('lib/gstreamer.py', import.meta.url));

addInterface();
const shared = useRelayingCluster(2);

test('media of GStreamer is received on another node', { timeout: 240_000 }, async (t) => {
  const [first, second] = shared.cluster.nodes;
  const guest = await join(await visit(shared.browser, second.url, { devices: false }), 'Guest');
  const endpoint = `${first.origin}/whip/${first.url.split('/').at(-1)}?name=GStreamer`;
  // Debian's Python has the GStreamer bindings; another Python in PATH may lack them.
  const publisher = spawn('/usr/bin/python3', [PUBLISHER, endpoint], { stdio: ['pipe', 'pipe', 'inherit'] });
  // If the test times out, the code below does not run.
  t.after(() => publisher.kill());
  const ended = new Promise((resolve) => publisher.once('exit', (code, signal) => resolve(code ?? signal)));
  try {
    const states = [];
    for await (const state of createInterface({ input: publisher.stdout })) {
      states.push(state);
      if (state === 'connected') break;
    }
    assert.equal(states.at(-1), 'connected', `the publisher does not connect: ${states}`);
    await receivesMedia(guest, 'the guest');
  } finally {
    publisher.stdin.end();
  }
  assert.equal(await ended, 0, 'the publisher failed');
  await eventually('the publisher has no tile any more', guest, () => window.plenary.debug().tiles.every(({ name }) => name !== 'GStreamer'));
  assert.deepEqual(guest.faults, []);
});
