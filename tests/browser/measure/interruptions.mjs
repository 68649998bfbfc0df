// Measures for how long people hear and see nothing when their node fails, in Chromium: `scripts/bench browser`.
//
// ROUNDS is how often each fault is repeated; default: 3. FAULTS are some of KILL, TERM and STOP. With WARM=yes, pages keep an idle
// media connection to another node.
import { test } from 'node:test';

import { camera } from '../lib/devices.mjs';
import { interrupt, startCall } from '../lib/interruption.mjs';
import { useCluster } from '../lib/stage.mjs';
import { startNginx } from './nginx.mjs';

const ROUNDS = Number(process.env.ROUNDS ?? 3);
const FAULTS = (process.env.FAULTS ?? 'KILL,TERM,STOP').split(',');
const WARM = process.env.WARM === 'yes' ? 3 : 0;

const shared = useCluster(3);

/** Shortest, median and longest, in milliseconds. */
function spread(values) {
  const sorted = values.map(Math.round).sort((one, other) => one - other);
  return `${sorted[0]} / ${sorted[Math.floor(sorted.length / 2)]} / ${sorted.at(-1)}`;
}

/** The node that has the session of a page. */
async function nodeOf(page, cluster) {
  const id = await page.evaluate(() => window.watched.node);
  const ids = await Promise.all(cluster.nodes.map(({ number }) => cluster.id(number)));
  return cluster.nodes[ids.indexOf(id)];
}

test('interruptions of a call', { timeout: ROUNDS * FAULTS.length * 2 * 120_000 }, async (t) => {
  const { browser, cluster } = shared;
  const nginx = await startNginx(cluster.nodes.map(({ origin }) => origin));
  t.after(() => nginx.stop());
  const rows = [];
  for (const isProxied of [true, false]) {
    for (const fault of FAULTS) {
      const longest = { packets: [], audio: [], video: [] };
      for (let round = 0; round < ROUNDS; round++) {
        const { origin, url } = cluster.nodes[round % cluster.nodes.length];
        const pages = await startCall(browser, isProxied ? url.replace(origin, nginx.origin) : url, WARM, camera({ width: 320, height: 180 }));
        const { number } = await nodeOf(pages[0], cluster);
        const gaps = await interrupt(pages, () => cluster.kill(number, fault));
        for (const [kind, rounds] of Object.entries(longest)) rounds.push(Math.max(...gaps.map((page) => page[kind])));
        await Promise.all(pages.map((page) => page.context().close()));
        await (fault === 'STOP' ? cluster.kill(number, 'CONT') : cluster.start(number));
        await cluster.untilReady(number);
      }
      rows.push(`| SIG${fault} | ${isProxied ? 'round-robin nginx' : 'all on one node'} | ${Object.values(longest).map(spread).join(' | ')} |`);
      t.diagnostic(rows.at(-1));
    }
  }
  const heading = ['| signal | pages | no audio packets | a speaker is not heard | no video |', '|---|---|---:|---:|---:|'];
  t.diagnostic(['', 'The longest gap of any page in a round, in ms: shortest / median / longest round', ...heading, ...rows].join('\n'));
});
