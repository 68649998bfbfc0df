// The longest task of the host's page in each step of a large lecture, with a fourfold CPU throttle: `scripts/bench tasks`.
//
// The steps wait with selectors where they can: `plenary.debug()` would be a long task itself.
import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { setPriority } from 'node:os';
import { test } from 'node:test';

import { launch } from '../lib/browser.mjs';
import { sum } from '../lib/numbers.mjs';
import { byId, click, says } from '../lib/steps.mjs';
import {
  addSlides, ballots, countsPeople, idOfCard, isGone, joinAsHost, present, schedule, seesAllKnock, showPanel, showsNumbers, showsSlide, SIZE,
  startRecording, startSite, turn, writePoll,
} from '../lib/stories.mjs';
import { assertIfIdle } from '../lib/times.mjs';

const LIMIT_MS = 200;
const THROTTLE = 4;
const PAGES = 21;
/** The length of a busy loop that the trace must show. */
const PLANTED_MS = 300;
/** The trace events that make up the parts of a task. The rest is mostly script. */
const PARTS = { style: ['UpdateLayoutTree'], layout: ['Layout'], paint: ['PrePaint', 'Paint', 'Layerize', 'Commit'], GC: ['MinorGC', 'MajorGC'] };
const TOP_PRIORITY = -20;

const toMs = (microseconds) => Math.round(microseconds / 1000);

/** Runs a step, and returns the longest task of the page's main thread: its process, and its duration, CPU time and parts in ms. */
async function longestTask({ browser, host }, step) {
  await browser.startTracing(host, { categories: ['disabled-by-default-devtools.timeline'] });
  await step();
  await host.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
  const { traceEvents } = JSON.parse(await browser.stopTracing());
  const threadOf = ({ pid, tid }) => `${pid}/${tid}`;
  const main = new Set(traceEvents.filter(({ name, args }) => name === 'thread_name' && args.name === 'CrRendererMain').map(threadOf));
  const tasks = traceEvents.filter((event) => event.name === 'RunTask' && event.dur !== undefined && main.has(threadOf(event)));
  const { pid, tid, ts, dur, tdur = 0 } = tasks.reduce((longest, task) => (task.dur > longest.dur ? task : longest));
  const within = traceEvents.filter((event) => event.pid === pid && event.tid === tid && event.ts >= ts && event.ts < ts + dur);
  const parts = Object.entries(PARTS).map(([part, names]) => `${part} ${toMs(sum(within, (event) => (names.includes(event.name) && event.dur) || 0))}`);
  return { pid, ms: toMs(dur), cpuMs: toMs(tdur), parts };
}

/** Favours a page's threads, including the one that throttles it: a host's computer does not also run the nodes and the crowd. */
function favour(pid) {
  for (const thread of readdirSync(`/proc/${pid}/task`)) setPriority(Number(thread), TOP_PRIORITY);
}

/** The shortest time that the page needs for a fixed amount of work, in ms. */
const speedOf = (page) =>
  page.evaluate(() => Math.min(...Array.from({ length: 5 }, () => {
    const start = performance.now();
    for (let round = 0; round < 100_000; round++) JSON.parse('{"round":[1,2,3]}');
    return performance.now() - start;
  })));

const busyLoop = (page) =>
  page.evaluate((ms) => new Promise((resolve) => {
    setTimeout(() => {
      const end = performance.now() + ms;
      while (performance.now() <= end);
      resolve();
    });
  }), PLANTED_MS);

function stepsOf(site) {
  const { host } = site;
  return {
    async 'all knock'() {
      site.sendCrowd({ receivers: 0 });
      await site.crowd.until('all wait', ({ waiting }) => waiting === SIZE);
      await seesAllKnock(host);
    },
    async 'admit all'() {
      await showPanel(host, 'people');
      await click(host, 'admit-all');
      await site.crowd.untilPresent();
      await countsPeople(host, SIZE + 1);
      await click(host, 'close-panel');
    },
    async 'open People, and search'() {
      await showPanel(host, 'people');
      await byId(host, 'search-people').pressSequentially(`Student ${SIZE - 1}`);
      await says(host, 'people-list', `Student ${SIZE - 1}`);
      await byId(host, 'search-people').fill('');
    },
    async 'all raise a hand'() {
      await site.crowd.send([{ type: 'hand', raised: true }], { spreadMs: 5000 });
      await showsNumbers(host, 'raised-hands', [SIZE]);
    },
    async 'lower all hands'() {
      await click(host, 'lower-all');
      await isGone(host, 'raised-hands');
    },
    async 'a poll, and who voted'() {
      await writePoll(host);
      await click(host, 'save-poll');
      await site.crowd.send(ballots(await idOfCard(host, 'poll')));
      await showsNumbers(host, 'voters', [SIZE]);
      await click(host, 'poll-menu');
      await click(host, 'action-who-voted');
      await says(host, 'votes', 'Student');
      await click(host, 'close-panel');
    },
    async 'record, and see the answers'() {
      await startRecording(host);
      await click(host, 'recording-indicator');
      await byId(host, 'answers').waitFor();
      await click(host, 'close-recording');
    },
    async 'present, and turn 20 slides'() {
      await present(site);
      for (let page = 2; page <= PAGES; page++) {
        await turn(host, 'PageDown');
        await showsSlide(host, page);
      }
    },
    async 'create 50 rooms'() {
      await showPanel(host, 'breakouts');
      await byId(host, 'room-count').fill('50');
      await click(host, 'create-rooms');
      await says(host, 'room-board', 'Room 50');
    },
    async 'open the rooms'() {
      await click(host, 'open-rooms');
      await countsPeople(host, 1);
    },
    async 'close the rooms'() {
      await click(host, 'close-rooms');
      await says(host, 'close-rooms', 'Close now');
      await click(host, 'close-rooms');
      await countsPeople(host, SIZE + 1);
    },
    async reload() {
      await host.reload();
      await Promise.all([countsPeople(host, SIZE + 1), showsSlide(host, PAGES)]);
    },
  };
}

test(`the longest tasks of the host's page with ${SIZE} people`, { timeout: 1_800_000 }, async (t) => {
  const site = await startSite(t, launch, { viewport: { width: 1366, height: 768 }, deviceScaleFactor: 1, reducedMotion: 'no-preference' });
  const { host } = site;
  await schedule(site, 'lecture', async () => {
    await byId(host, 'schedule-waiting-room').selectOption('everyone');
    await byId(host, 'schedule-limit').fill(String(2 * SIZE));
  });
  await addSlides(site, PAGES);
  await joinAsHost(site);
  const session = await host.context().newCDPSession(host);
  const planted = await longestTask(site, () => busyLoop(host));
  assert.ok(planted.ms >= PLANTED_MS, 'the trace shows a planted task');
  favour(planted.pid);
  const unthrottledMs = await speedOf(host);
  await session.send('Emulation.setCPUThrottlingRate', { rate: THROTTLE });
  t.diagnostic(`the throttle makes the page ${((await speedOf(host)) / unthrottledMs).toFixed(1)} times as slow`);

  const describe = (name, { ms, cpuMs, parts }) =>
    t.diagnostic(`${name.padEnd(30)} ${String(ms).padStart(5)} ms, CPU time ${String(cpuMs).padStart(5)} ms; ${parts.join(', ')}`);
  const tooLong = [];
  for (const [name, step] of Object.entries(stepsOf(site))) {
    const task = await longestTask(site, step);
    describe(name, task);
    if (task.ms > LIMIT_MS) tooLong.push(name);
  }
  assert.deepEqual(host.faults, []);
  assertIfIdle(tooLong.length === 0, `tasks of more than ${LIMIT_MS} ms: ${tooLong.join('; ')}`);
});
