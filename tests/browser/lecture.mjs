// A lecture through the interface alone, on three nodes with production limits: a host, a student's page and a scripted crowd. It runs in
// Chromium, where the pages are also inspected, and in Firefox. `scripts/bench lecture` runs it with 500 people and enforces the time limit.
import assert from 'node:assert/strict';

import { endMeeting, eventually, receivesMedia, reload } from './lib/browser.mjs';
import { isInCall } from './lib/panels.mjs';
import { byId, click, says } from './lib/steps.mjs';
import {
  addSlides, checkNoRefusals, countsPeople, hasMicrophone, hears, HOST, idOf, isGone, joinAsHost, loseNode, personAction, present, RECEIVERS, runPoll,
  schedule, seesAllKnock, setMicrophone, showPanel, showsNumbers, showsSlide, SIZE, startRecording, story, tapped, turn, turnSlides,
} from './lib/stories.mjs';
import { reportDuration } from './lib/times.mjs';

const PAGES = 100;
const STUDENT = 'Sam Okafor';
/** The goal for the time from the key press until the student sees the slide, at the 95th percentile. */
const TURN_MS = 300;
/** With more people than tiles, the stage counts the others. */
const MAX_TILES = 25;

async function prepare(site) {
  const { host, look } = site;
  await schedule(site, 'lecture', async () => {
    await byId(host, 'schedule-waiting-room').selectOption('everyone');
    await look(host, 'lecture-form');
  });
  await addSlides(site, PAGES);
  await look(host, 'lecture-details');
  await joinAsHost(site);
}

async function admitAll({ host, crowd, look }) {
  await crowd.until('all wait', ({ waiting }) => waiting === SIZE - RECEIVERS);
  await seesAllKnock(host);
  if (SIZE > 1) {
    await showPanel(host, 'people');
    await look(host, 'lecture-waiting-room');
  }
  await click(host, SIZE > 1 ? 'admit-all' : 'admit');
  await crowd.untilPresent();
  await countsPeople(host, SIZE + 1);
  await crowd.untilReceived(await idOf(host), ['audio', 'video']);
}

/** A latecomer has to wait outside the full lecture, until the host raises the limit. Returns the latecomer's page. */
async function admitLatecomer({ host, open, meeting, look }) {
  await showPanel(host, 'host');
  await byId(host, 'host-limit').fill(String(SIZE + 1));
  await byId(host, 'host-limit').press('Tab');
  await says(host, 'panel-host', `of ${(SIZE + 1).toLocaleString('en')}.`);
  await look(host, 'lecture-host-controls');
  await click(host, 'close-panel');

  const student = await open(`/m/${meeting}`);
  await byId(student, 'name').fill(STUDENT);
  await look(student, 'lecture-preview');
  await click(student, 'join');
  await byId(student, 'waiting').waitFor();
  await byId(host, 'full-notice').waitFor();
  await look(host, 'lecture-full');
  await click(host, 'raise-limit');
  await isGone(host, 'full-notice');
  await click(host, 'admit');
  await isInCall(student, 'the student');
  await hasMicrophone(student, false);

  for (const name of [HOST, STUDENT]) await says(student, 'tile', name);
  if (SIZE > MAX_TILES) await byId(student, 'more-people').waitFor();
  await look(student, 'lecture-stage-student');
  await look(host, 'lecture-stage-host');
  return student;
}

async function takeHand({ host, crowd, look }, student) {
  const id = await idOf(student);
  const others = Math.min(30, SIZE);
  await showPanel(host, 'people');
  await click(student, 'hand');
  await says(host, 'hands', STUDENT);
  await crowd.send([{ type: 'hand', raised: true }], { to: others });
  await showsNumbers(host, 'raised-hands', [others + 1]);
  assert.equal(await host.evaluate(() => document.querySelector('[data-testid=hands] [data-participant]').dataset.participant), id);
  await look(host, 'lecture-hands');

  await personAction(host, id, 'ask-microphone');
  await click(student, 'unmute');
  await setMicrophone(host, false);
  await Promise.all([hears(host, id), crowd.untilReceived(id, ['audio'])]);
  await personAction(host, id, 'stop-microphone');
  await hasMicrophone(student, false);
  await setMicrophone(host, true);
  await click(host, 'lower-all');
  await isGone(host, 'raised-hands');
}

async function holdBreakouts({ host, crowd, look }, student) {
  await showPanel(host, 'breakouts');
  await byId(host, 'room-count').fill(String(Math.min(100, Math.ceil(SIZE / 10))));
  await click(host, 'create-rooms');
  await byId(host, 'room-board').waitFor();
  await look(host, 'lecture-rooms');
  await click(host, 'open-rooms');
  await byId(student, 'ask-for-help').waitFor();
  await countsPeople(host, 1);
  await setMicrophone(student, true);
  await look(student, 'lecture-in-a-room');

  await click(host, 'close-rooms');
  await says(host, 'close-rooms', 'Close now');
  await click(host, 'close-rooms');
  await isGone(student, 'ask-for-help');
  await hasMicrophone(student, false);
  await countsPeople(host, SIZE + 2);
  await click(host, 'close-panel');
  await crowd.untilReceived(await idOf(host), ['audio', 'video']);
}

/** After each failure, the host is still in charge of the slides. */
async function surviveFailures(site, t, student) {
  const { host, crowd } = site;
  await reload(host, 'the host');
  await Promise.all([showsSlide(host, PAGES), showPanel(host, 'host')]);
  await click(host, 'close-panel');
  await turn(host, 'PageUp');
  await showsSlide(student, PAGES - 1);

  await loseNode(site, t, host);
  await turn(host, 'PageUp');
  await showsSlide(student, PAGES - 2);
  await Promise.all([receivesMedia(student, 'the student'), crowd.untilReceived(await idOf(host), ['audio', 'video'])]);
  await byId(host, 'recording-indicator', '[data-state=active]').waitFor();
  await countsPeople(host, SIZE + 2);
}

/** `positions` has a time in the recording, in ms, for some of the slides. */
async function playRecording({ host, look }, positions) {
  await click(host, 'recordings');
  await click(host, 'recording', '[data-status=ready]');
  await byId(host, 'player').waitFor();
  await says(host, 'picture', HOST);
  const camera = await host.evaluate((name) => [...document.querySelector('[data-testid=picture]').options].find(({ text }) => text.includes(name)).value, HOST);
  await byId(host, 'picture').selectOption(camera);
  await click(host, 'start');
  await eventually('the recording plays', host, () => [...document.querySelectorAll('[data-testid=player] video')].some((video) => video.videoWidth > 0 && video.currentTime > 0));
  // The automatic view shows the slides.
  await byId(host, 'picture').selectOption('');
  for (const [page, ms] of Object.entries(positions)) {
    await host.evaluate((value) => {
      Object.assign(document.querySelector('[data-testid=position]'), { value }).dispatchEvent(new Event('input', { bubbles: true }));
    }, ms);
    await showsNumbers(host, 'recorded-slide', [page]);
  }
  await says(host, 'recorded-slide', `Page ${PAGES}`);
  await look(host, 'lecture-recording');
}

story(`a lecture with ${SIZE} scripted students`, async (site, t) => {
  const { host, look } = site;
  await prepare(site);
  site.sendCrowd();
  await admitAll(site);
  const student = await admitLatecomer(site);

  await present(site, 'lecture-slides-dialog');
  await startRecording(host);
  const recordedFrom = Date.now();
  await click(student, 'consent-agree');
  await receivesMedia(student, 'the student');
  const { pageMs: turnMs } = await turnSlides(site, t, student, PAGES);
  await says(student, 'slide-text', `Page ${PAGES}`);
  await look(host, 'lecture-slide-host');
  await look(student, 'lecture-slide-student');
  const { turns } = await tapped(host);

  await takeHand(site, student);
  const positions = { 1: (turns[0] - recordedFrom) / 2, [PAGES]: (turns.at(-1) + Date.now()) / 2 - recordedFrom };
  t.diagnostic(`all have voted after ${Math.round(await runPoll(site, [student], 'lecture-poll'))} ms`);
  await holdBreakouts(site, student);
  await checkNoRefusals(site);
  await surviveFailures(site, t, student);

  await host.bringToFront();
  await endMeeting(host);
  await playRecording(site, positions);
  reportDuration(t, 'a turned page, p95', turnMs, TURN_MS);
});
