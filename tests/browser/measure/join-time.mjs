// Measures the time from the click on Join to the first frame, in Chromium at several round-trip times:
// `scripts/bench click`. The publisher is next to the node.
//
// JOINS is the number of joins for each figure; default: 9.
import { spawn } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';

import { CHROMIUM, clickToFrame, join, launch, leave, unprepared, visit } from '../lib/browser.mjs';
import { camera } from '../lib/devices.mjs';
import { ip } from '../lib/network.mjs';
import { startNode } from '../lib/process.mjs';

const JOINS = Number(process.env.JOINS ?? 9);
const ROUND_TRIPS_MS = [0, 100, 200];
/** How long a person looks at the preview. The node also limits the rate of keyframe requests. */
const PREVIEW_MS = 2000;
const NODE = '10.77.0.1';
const SWITCH = fileURLToPath(new URL('../../tun_switch.py', import.meta.url));

const median = (values) => Math.round([...values].sort((a, b) => a - b)[Math.floor(values.length / 2)]);
const smallCamera = camera({ width: 320, height: 180, frameRate: 30 });

/** Connects this network namespace to another one through a link with delay. `chromium` starts the browser there. */
async function startNetwork(t) {
  const name = `plenary-${process.pid}`;
  const child = spawn(SWITCH, ['--name', name, '--hosts', 'near,far'], { stdio: ['pipe', 'pipe', 'inherit'] });
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  await lines.next();
  for (const words of [`-n ${name}-near link set tun0 netns ${process.pid}`, `address add ${NODE}/24 dev tun0`, 'link set tun0 up']) ip(words);
  const folder = await mkdtemp(path(tmpdir(), `${name}-join-`));
  const chromium = path(folder, 'chromium');
  await writeFile(chromium, `#!/bin/sh\nexec ip netns exec ${name}-far '${CHROMIUM}' "$@"\n`, { mode: 0o755 });
  t.after(() => rm(folder, { recursive: true }));
  const setRoundTrip = async (ms) => {
    child.stdin.write(`${JSON.stringify({ links: 'all', set: { delay_ms: ms / 2 } })}\n`);
    await lines.next();
  };
  return { chromium, setRoundTrip, stop: () => child.stdin.end() };
}

/** In the page: marks when a WebSocket opens, and when the first video frame of another participant is complete. */
function markSteps() {
  window.WebSocket = class extends window.WebSocket {
    constructor(url) {
      super(url);
      this.addEventListener('open', () => performance.mark('open'));
    }
  };
  window.Worker = class extends window.Worker {
    constructor(...args) {
      super(...args);
      this.addEventListener('message', ({ data }) => data.type === 'source-change' && performance.mark('received'));
    }
  };
}

/** The times until the first frame is received and shown: from the click or, without preparation, from the open WebSocket. */
async function measure(browser, url, isPrepared) {
  const prepare = (page) => Promise.all([smallCamera(page), page.addInitScript(markSteps), isPrepared || unprepared(page)]);
  const page = await visit(browser, url, { prepare, scale: 0.5 });
  await sleep(PREVIEW_MS);
  await join(page, 'Bob');
  const shown = await clickToFrame(page);
  const [click, open, received] = await page.evaluate(() => ['plenary:click-join', 'open', 'received'].map((name) => performance.getEntriesByName(name).at(-1)?.startTime));
  await leave(page);
  await page.context().close();
  const from = isPrepared ? click : open;
  return { received: received - from, shown: click + shown - from };
}

test('click to first frame', { timeout: 3_600_000 }, async (t) => {
  const network = await startNetwork(t);
  const node = await startNode(`[media]\nlisten = "${NODE}:0"`, { PLENARY__HTTP__LISTEN: `${NODE}:0` });
  const flags = [`--unsafely-treat-insecure-origin-as-secure=${node.origin}`];
  const [near, far] = await Promise.all([launch(flags), launch(flags, [], network.chromium)]);
  t.after(async () => {
    await Promise.all([near.close(), far.close()]);
    await node.stop();
    network.stop();
  });
  await join(await visit(near, node.url, { prepare: smallCamera, scale: 0.25 }), 'Ada');
  const rows = [];
  for (const roundTripMs of ROUND_TRIPS_MS) {
    await network.setRoundTrip(roundTripMs);
    const [prepared, plain] = [[], []];
    while (plain.length < JOINS) {
      prepared.push(await measure(far, node.url, true));
      plain.push(await measure(far, node.url, false));
    }
    const cell = (joins) => `${median(joins.map(({ received }) => received))} / ${median(joins.map(({ shown }) => shown))}`;
    rows.push(`| ${roundTripMs} | ${cell(prepared)} | ${cell(plain)} |`);
  }
  t.diagnostic(['median ms until the first frame is received / shown', '| round trip | prepared | not prepared |', '|---:|---:|---:|', ...rows].join('\n'));
});
