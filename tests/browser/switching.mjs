// Slots whose sources switch every second across nodes: no freezes, the right name under every frame, and synchronous
// audio and video.
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { after, before, test } from 'node:test';

import { eventually, inbound, join, launch, visit } from './lib/browser.mjs';
import { COLOURS, crowd } from './lib/crowd.mjs';
import { drift, senderReports } from './lib/eventlog.mjs';
import { median, quantile, setting } from './lib/numbers.mjs';
import { startCluster } from './lib/process.mjs';
import { watchScreen } from './lib/screen.mjs';
import { controlSubscriptions } from './lib/steer.mjs';
import { assertIfIdle, reportDuration } from './lib/times.mjs';
import { seen, watchSlots } from './lib/watch.mjs';

const SECONDS = setting('SWITCHING_SECONDS', 20);
const FREEZE_MS = setting('SWITCHING_FREEZE_MS', 200);
/** The maximum deviation of a sender report from a straight line: less than a frame of either kind. */
const DRIFT_MS = 15;
/** The maximum offset between audio and video that is not noticeable (EBU R37: audio at most 40 ms early, 60 ms late). */
const SKEW_MS = 45;
/** A publisher's delay becomes visible so much later: after encoding, transport, decoding and the jitter buffer. */
const STALL_DELAY_MS = 150;
/** Publishers may be delayed by the machine for at most this fraction of the run. */
const MAX_STALLED = 0.05;
/** RTP units per second. */
const RATES = { audio: 48_000, video: 90_000 };
const NAMES = Object.keys(COLOURS);
/** There are four video slots: they show one half of the participants, then the other. */
const HALVES = [NAMES.slice(0, 4), NAMES.slice(4)];

/**
 * Additional changes while the page's main thread is blocked for so many ms: from before the announcement until long after
 * the first frames; once for longer than the page stores frames.
 */
const BLOCKED_MS = [400, 400, 400, 400, 400, 400, 2500, 400];

let cluster;
let browser;
let participants;
let logs;
before(async () => {
  cluster = await startCluster(3);
  logs = await mkdtemp(path(tmpdir(), `plenary-${process.pid}-rtc-`));
  browser = await launch([`--webrtc-event-logging=${logs}`]);
});
after(async () => {
  await browser?.close();
  await participants?.close();
  await cluster?.stop();
  await rm(logs, { recursive: true, force: true });
});

const subscriptionsTo = (names, ids) => ({
  audio: true,
  video: { mode: 'tracks', tracks: names.map((name) => ({ participant: ids[name], source: 'camera', width: 320, height: 180 })) },
});

/** Waits until all of `names` are visible. */
const onScreen = (page, names) =>
  eventually(`${names} are on the screen`, page, (names) => {
    const { tiles } = window.plenary.debug();
    return names.every((name) => tiles.some((tile) => tile.name === name && tile.slotMid !== null));
  }, names);

/** Blocks the main thread of a page. */
const blockMainThread = (page, ms) =>
  page.evaluate((ms) => {
    for (const until = performance.now() + ms; performance.now() < until; );
  }, ms);

/** How many milliseconds video is ahead of audio, for each pair of slots. */
async function audioVideoOffsets(page) {
  const playing = (await inbound(page)).filter(({ estimatedPlayoutTimestamp }) => estimatedPlayoutTimestamp > 0);
  const of = (kind) => playing.filter((entry) => entry.kind === kind).sort((a, b) => Number(a.mid) - Number(b.mid));
  const [sound, pictures] = [of('audio'), of('video')];
  return sound.slice(0, pictures.length).map((entry, index) => pictures[index].estimatedPlayoutTimestamp - entry.estimatedPlayoutTimestamp);
}

test(`4 video and 3 audio slots switch every second for ${SECONDS} s`, { timeout: (2 * SECONDS + 120) * 1000 }, async (t) => {
  const meeting = cluster.nodes[0].url.split('/').at(-1);
  // Half of each half are on node 1, the others on node 3, so that every switch crosses nodes.
  participants = await crowd(meeting, Object.fromEntries(NAMES.map((name, index) => [name, cluster.nodes[index % 2 === 0 ? 0 : 2].origin])));
  const { ids, talk } = participants;

  let setSubscriptions;
  const prepare = async (page) => (setSubscriptions = await controlSubscriptions(page));
  const viewer = await visit(browser, cluster.nodes[1].url, { prepare, devices: false, viewport: { width: 800, height: 500 }, drawsVideos: true });
  await join(viewer, 'Viewer');
  await eventually('the subscriber knows all participants', viewer, (count) => window.plenary.debug().tiles.length === count, NAMES.length + 1);
  talk(HALVES[0].slice(0, 3));
  await setSubscriptions(subscriptionsTo(HALVES[0], ids));
  await onScreen(viewer, HALVES[0]);
  const offers = await viewer.evaluate(() => window.plenary.debug().offers);

  /** Switches once per second for `SECONDS`, without waiting for the result. Returns the number of switches. */
  const play = async (afterTurn) => {
    const ends = performance.now() + SECONDS * 1000;
    let turn = 0;
    while (performance.now() < ends) {
      turn += 1;
      const half = HALVES[turn % 2];
      talk(half.slice(0, 3));
      await setSubscriptions(subscriptionsTo(half, ids));
      await new Promise((resolve) => setTimeout(resolve, 1000));
      await afterTurn?.();
    }
    return turn;
  };

  // Runs twice, because taking screenshots costs as much as the call itself and would disturb the measured times.
  const screen = await watchScreen(viewer, COLOURS);
  const looked = await play();
  const before = { frames: screen.seen.frames, wrong: screen.seen.wrong.length };
  for (const [turn, ms] of BLOCKED_MS.entries()) {
    const half = HALVES[turn % 2];
    await Promise.all([setSubscriptions(subscriptionsTo(half, ids)), blockMainThread(viewer, ms)]);
    await onScreen(viewer, half);
  }
  const shown = await screen.stop();

  await watchSlots(viewer, COLOURS);
  const earlier = await inbound(viewer);
  const offsets = [];
  const watched = await play(async () => offsets.push(...(await audioVideoOffsets(viewer))));
  const found = await seen(viewer);
  const later = await inbound(viewer);
  const increase = (kind, key) => {
    const sum = (entries) => entries.filter((entry) => entry.kind === kind).reduce((total, entry) => total + (entry[key] ?? 0), 0);
    return sum(later) - sum(earlier);
  };
  const length = ({ from, to }) => to - from;
  const longest = Object.fromEntries(Object.entries(found.gaps).map(([mid, gaps]) => [mid, Math.round(Math.max(...gaps.map(length)))]));
  const gaps = Object.values(found.gaps).flat();
  // If the machine delayed the publishers, frozen video is not the fault of the server.
  const stalls = await participants.stalls();
  const overlap = (gap, stall) => Math.min(length(stall), Math.min(gap.to, stall.to + STALL_DELAY_MS) - Math.max(gap.from, stall.from));
  const delayedByMachine = (gap) => Math.max(0, ...stalls.map((stall) => overlap(gap, stall)));
  const still = gaps.map((gap) => ({ all: length(gap), delayedByMachine: delayedByMachine(gap), ours: length(gap) - delayedByMachine(gap) })).sort((a, b) => b.ours - a.ours)[0];
  const inStep = offsets.filter((skew) => Math.abs(skew) <= SKEW_MS).length / offsets.length;
  t.diagnostic(`names: ${found.wrong.length} of ${found.frames} decoded frames under a wrong one (goal 0), ${found.changes} changes of the source`);
  t.diagnostic(`names: ${shown.wrong.length} of ${shown.pictures} videos in ${shown.frames} screenshots under a wrong one (goal 0)`);
  t.diagnostic(`of these while the page was blocked for ${BLOCKED_MS} ms: ${shown.wrong.length - before.wrong} in ${shown.frames - before.frames} screenshots`);
  t.diagnostic(`longest time between two frames, by slot ${JSON.stringify(longest)} ms (goal ${FREEZE_MS}), p99 ${Math.round(quantile(gaps.map(length), 0.99))} ms`);
  t.diagnostic(`the machine delayed publishers ${stalls.length} times, at most ${Math.round(Math.max(0, ...stalls.map(length)))} ms`);
  t.diagnostic(`freezes ${increase('video', 'freezeCount')} (${increase('video', 'totalFreezesDuration').toFixed(2)} s), decoded ${increase('video', 'framesDecoded')}, keyframes ${increase('video', 'keyFramesDecoded')}, PLIs ${increase('video', 'pliCount')}`);
  t.diagnostic(`audio: concealed ${increase('audio', 'concealedSamples')} of ${increase('audio', 'totalSamplesReceived')} samples, energy ${increase('audio', 'totalAudioEnergy').toFixed(3)}`);
  t.diagnostic(
    `skew (video minus audio) min ${Math.round(Math.min(...offsets))} median ${Math.round(median(offsets))} max ${Math.round(Math.max(...offsets))} ms, ` +
      `${(inStep * 100).toFixed(1)} % of ${offsets.length} within ±${SKEW_MS} (goal all)`,
  );
  assert.ok(found.changes >= watched * 2, `only ${found.changes} changes of the source in ${watched} switches`);
  assert.deepEqual(found.wrong, []);
  assert.deepEqual(shown.wrong, []);
  // Four videos are visible nearly all the time, and every participant is visible at some time.
  assert.ok(shown.frames >= looked * 2, `only ${shown.frames} screenshots in ${looked} switches`);
  assert.ok(shown.pictures >= shown.frames * 3, `only ${shown.pictures} videos in ${shown.frames} screenshots`);
  assert.deepEqual([...shown.names].sort(), [...NAMES].sort(), 'every participant must have been visible');
  const stalled = stalls.map(length).reduce((sum, ms) => sum + ms, 0) / NAMES.length;
  assertIfIdle(stalled <= SECONDS * 1000 * MAX_STALLED, `publishers were delayed by ${stalled} ms each: this machine is too busy for the test`);
  reportDuration(t, `longest freeze, without ${Math.round(still.delayedByMachine)} ms of delay by the machine`, still.ours, FREEZE_MS);
  // This is a limit on a duration, too: Chromium counts a frame that is 150 ms late as a freeze.
  assertIfIdle(increase('video', 'freezeCount') === 0, 'the browser reported freezes');
  reportDuration(t, 'median offset between audio and video', Math.abs(median(offsets)), SKEW_MS);
  assert.equal(await viewer.evaluate(() => window.plenary.debug().offers), offers, 'switching must not renegotiate');
  assert.deepEqual(viewer.faults, []);

  const reports = await senderReports(logs);
  for (const { kind, mid, ssrc } of later) {
    const of = reports.get(ssrc) ?? [];
    const off = drift(of, RATES[kind]);
    t.diagnostic(`slot ${mid}, ${kind}: ${of.length} sender reports within ${off.toFixed(1)} ms of a line (limit ${DRIFT_MS})`);
    assert.ok(of.length >= SECONDS * 0.5, `slot ${mid}: ${of.length} reports in ${SECONDS} s`);
    assert.ok(of.every(({ rtp }) => rtp !== 0), `slot ${mid}: a report with RTP time 0`);
    assert.ok(off <= DRIFT_MS, `slot ${mid}: sender reports deviate by ${off} ms`);
  }
  assert.equal(later.length, 7, 'expected 3 audio and 4 video slots');
  await participants.close();
});
