// Measures for how long a meeting has no audio when its node fails, in Chromium: `scripts/bench browser`.
//
// ROUNDS is how often each fault is repeated; default: 4. FAULTS are some of KILL, TERM and STOP, and of the controls NONE and PAUSE.
// WARM=no turns the warm standby off. With ONE_NAME=yes, pages reach the nodes only through nginx.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { eventually, join, until, visit } from '../lib/browser.mjs';
import { camera } from '../lib/devices.mjs';
import { longestGap, recordGaps } from '../lib/gaps.mjs';
import { prepare } from '../lib/interruption.mjs';
import { post } from '../lib/rest.mjs';
import { useCluster } from '../lib/stage.mjs';
import { startNginx } from './nginx.mjs';

const ROUNDS = Number(process.env.ROUNDS ?? 4);
const FAULTS = (process.env.FAULTS ?? 'NONE,PAUSE,KILL,TERM,STOP').split(',');
const WARM = process.env.WARM !== 'no';
/** A gap of known length, which is too short for a failover. */
const PAUSE_MS = 200;
/** For how long the pages are left alone after the signal. */
const WINDOW_MS = 3_000;
/** The same before the signal, so that the set-up no longer takes CPU time. */
const REST_MS = 500;

const shared = useCluster(3, ['--set', 'media.placement=room']);

/** Shortest, median and longest. */
function spread(values) {
  const sorted = values.toSorted((one, other) => one - other);
  return `${sorted[0]} / ${sorted[Math.floor(sorted.length / 2)]} / ${sorted.at(-1)}`;
}

const watched = (page) => page.evaluate(() => window.watched);
const nodesOf = async (pages) => [...new Set((await Promise.all(pages.map(watched))).map(({ node }) => node))];
const close = (pages) => Promise.all(pages.map((page) => page.context().close()));

async function newMeeting(origin) {
  const { token } = await post(origin, '/api/auth/guest', { name: 'host' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Gaps', meeting_type: 'instant', guests_allowed: true }, token);
  await post(origin, `/api/meeting/${id}/start`, {}, token);
  return id;
}

async function enter(origin, meeting, video) {
  const setUp = async (page) => {
    for (const step of [camera(video), recordGaps, prepare(WARM)]) await step(page);
  };
  const page = await join(await visit(shared.browser, `${origin}/m/${meeting}`, { prepare: setUp, viewport: { width: 640, height: 480 } }), 'Guest');
  // Videos are decoded but not drawn: without a GPU, five pages would use up two cores.
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.evaluate(() => void (document.body.style.opacity = '0'));
  return page;
}

/** A meeting of two with hardly any video, on none of these nodes. */
async function bystanders(origin, avoided) {
  const video = { width: 160, height: 90, frameRate: 1 };
  for (;;) {
    const meeting = await newMeeting(origin);
    const first = await enter(origin, meeting, video);
    if (!avoided.includes((await watched(first)).node)) return [first, await enter(origin, meeting, video)];
    await close([first]);
  }
}

/** Waits until all pages share a node and a standby, and returns both. */
async function settled(pages) {
  const nodes = await until('the pages share a node and a standby', async () => {
    const [{ node, standby, standbys }, ...rest] = await Promise.all(pages.map(watched));
    return standbys.length === 2 && standby === standbys[0] && rest.every((one) => one.node === node && one.standby === standby) && [node, standby];
  });
  for (const page of pages) {
    await eventually('the connections are ready', page, (count) => window.connected() === count, WARM ? 2 : 1);
  }
  return nodes;
}

/** Signals the process directly, because starting `scripts/cluster` would take CPU time from the pages. */
async function inject(fault, number) {
  const { pid } = JSON.parse(await readFile(`${shared.cluster.data(number)}/../../state.json`, 'utf8')).nodes[number];
  if (fault === 'NONE') return;
  process.kill(pid, fault === 'PAUSE' ? 'SIGSTOP' : `SIG${fault}`);
  if (fault === 'PAUSE') await sleep(PAUSE_MS).then(() => process.kill(pid, 'SIGCONT'));
}

test('interruptions of a call', { timeout: ROUNDS * FAULTS.length * 120_000 }, async (t) => {
  const { cluster } = shared;
  const ids = await Promise.all(cluster.nodes.map(({ number }) => cluster.id(number)));
  let origins = cluster.nodes.map(({ origin }) => origin);
  if (process.env.ONE_NAME === 'yes') {
    const nginx = await startNginx(origins);
    t.after(() => nginx.stop());
    origins = origins.map(() => nginx.origin);
  }
  const [meeting, pages] = [await newMeeting(origins[0]), []];
  for (const origin of origins) pages.push(await enter(origin, meeting, { width: 320, height: 180, frameRate: 15 }));
  let others = [];

  async function round(fault, isLeader) {
    const [node, standby] = await settled(pages);
    const number = ids.indexOf(node) + 1;
    if (others.length === 0 || (await nodesOf(others)).includes(node)) {
      await close(others);
      others = await bystanders(origins[ids.findIndex((id) => id !== node && id !== standby)], [node, standby]);
    }
    await cluster.lead(isLeader ? number : (number % 3) + 1);
    const [otherNode] = await settled(others);
    await settled(pages);
    await sleep(REST_MS);
    await Promise.all([pages, others].map(longestGap));
    await inject(fault, number);
    await sleep(WINDOW_MS);
    const [gap, other] = await Promise.all([pages, others].map(longestGap));
    console.log(`${fault} of node ${number}${isLeader ? ', the leader' : ''}: ${gap} ms; the other meeting: ${other} ms`);
    assert.equal((await nodesOf(pages)).length, 1, 'the meeting stays together');
    assert.deepEqual(await nodesOf(others), [otherNode], 'the other meeting stays where it is');
    if (fault === 'STOP') await cluster.kill(number, 'CONT');
    if (fault === 'KILL' || fault === 'TERM') await until('the node starts again', () => cluster.start(number).then(() => true, () => false));
    await cluster.untilReady(number);
    return { gap, other, isLeader };
  }

  const rows = ['| fault | all rounds | the node is the leader | a meeting on another node |', '|---|---:|---:|---:|'];
  for (const fault of FAULTS) {
    const rounds = [];
    while (rounds.length < ROUNDS) rounds.push(await round(fault, rounds.length % 2 === 0));
    const gaps = [rounds, rounds.filter(({ isLeader }) => isLeader)].map((some) => some.map(({ gap }) => gap));
    rows.push(`| ${fault} | ${[...gaps, rounds.map(({ other }) => other)].map(spread).join(' | ')} |`);
  }
  t.diagnostic(['', 'The longest audio gap of a round, in ms: shortest / median / longest round', ...rows].join('\n'));
});
