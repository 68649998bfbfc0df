// A webinar through the interface alone, on three nodes with production limits: a host, two attendees' pages and a scripted crowd. It runs
// in Chromium, where the pages are also inspected, and in Firefox. `scripts/bench webinar` runs it with 5,000 people and enforces the time limits.
import assert from 'node:assert/strict';

import { decoded, endMeeting, eventually, inbound, receivesMedia, reload, until } from './lib/browser.mjs';
import { mutableDevices } from './lib/devices.mjs';
import { rest } from './lib/hall.mjs';
import { isInCall } from './lib/panels.mjs';
import { byId, click, says } from './lib/steps.mjs';
import {
  addSlides, checkNoRefusals, countsPeople, has, hasMicrophone, hears, idOf, idOfCard, isGone, joinAsHost, loseNode, personAction, present, runPoll, schedule,
  setMicrophone, showPanel, showsNumbers, SIZE, startRecording, story, tapped, turnSlides,
} from './lib/stories.mjs';
import { reportDuration } from './lib/times.mjs';

/** The pages are named like the crowd, so that one scan for names covers everyone. The guest goes on stage. */
const [GUEST, LISTENER] = [900_001, 900_002];
/** The one of the crowd who asks a question. Everyone receives this name, which shows that the scan works. */
const ASKER = 0;
const PAGES = 6;
/** The goal for the time from the start of a poll until the host sees all votes. */
const VOTE_MS = 10_000;
/** The goal for the time from a page turn until 95 % of the crowd have the slide. */
const TURN_MS = 500;

async function attend({ open, meeting, look }, number) {
  const page = await open(`/m/${meeting}`, mutableDevices);
  await says(page, 'join', 'Join webinar');
  await byId(page, 'name').fill(`Student ${number}`);
  if (number === GUEST) await look(page, 'webinar-preview');
  await click(page, 'join');
  await isInCall(page, `attendee ${number}`);
  await receivesMedia(page, `attendee ${number}`);
  return page;
}

/** Checks that all attendees have received the names of exactly these others. */
async function checkNames({ crowd }, pages, expected) {
  const sorted = (numbers) => [...new Set(numbers)].sort((a, b) => a - b);
  for (const [own, page] of Object.entries(pages)) {
    const others = (numbers) => sorted(numbers.filter((number) => number !== Number(own)));
    assert.deepEqual(others((await tapped(page)).names), others(expected), `the names that attendee ${own} has received`);
  }
  // In the smallest crowd, only the asker reads frames.
  assert.deepEqual((await crowd.observed()).names, SIZE > 2 ? expected : expected.filter((number) => number !== ASKER));
  for (const { roster } of (await crowd.report()).receivers) {
    const silent = roster.filter((name) => name.startsWith('Student') && !expected.includes(Number(name.split(' ')[1])));
    assert.equal(silent.length, 1, `a receiver's roster has only its own name: ${roster.join(', ')}`);
  }
}

async function askAndReact({ host, crowd, look }, attendee) {
  await crowd.send([rest('POST', 'questions', { text: 'Why is the sky blue?' })], { from: ASKER, to: ASKER + 1 });
  for (const page of [host, attendee]) {
    await showPanel(page, 'activities');
    await click(page, 'tab-questions');
  }
  await click(host, 'approve-question');
  await byId(attendee, 'question').waitFor();
  await crowd.send([rest('PUT', `questions/${await idOfCard(host, 'question')}/vote`)], { spreadMs: 5000 });
  for (const page of [host, attendee]) await showsNumbers(page, 'upvote', [SIZE]);
  await look(host, 'webinar-questions-host');
  await look(attendee, 'webinar-questions-attendee');
  const some = { to: Math.min(100, SIZE) };
  await crowd.send([{ type: 'react', reaction: '👏' }], some);
  await crowd.send([{ type: 'hand', raised: true }], some);
  await showPanel(host, 'people');
  await showsNumbers(host, 'raised-hands', [some.to]);
  await look(host, 'webinar-people');
}

/** The host searches the list of people, and chooses an entry in the menu of the result. */
async function findAndChoose(host, number, id, action) {
  await showPanel(host, 'people');
  await byId(host, 'search-people').fill(`Student ${number}`);
  await personAction(host, id, action);
}

/** Returns a check that the page still has the same document and connection, and decodes more video than at the previous check. */
async function watchConnection(page) {
  await page.evaluate(() => void (window.first = window.plenary.pc));
  return async (when) => {
    const before = decoded(await inbound(page));
    await until(`video goes on ${when}`, async () => decoded(await inbound(page)) > before);
    assert.ok(await page.evaluate(() => window.plenary.pc === window.first), `the connection is the same ${when}`);
  };
}

async function isHeard({ crowd }, guest, listener) {
  const id = await idOf(guest);
  await Promise.all([hears(listener, id), crowd.untilReceived(id, ['audio'])]);
}

async function visitStage(site, guest, listener) {
  const { host, look } = site;
  const [id, goesOn] = [await idOf(guest), await watchConnection(guest)];
  await click(guest, 'hand');
  await findAndChoose(host, GUEST, id, 'invite-to-stage');
  await byId(guest, 'stage-invitation').waitFor();
  await look(host, 'webinar-search');
  await look(guest, 'webinar-invitation');
  await goesOn('after the invitation');
  await checkNames(site, { [GUEST]: guest, [LISTENER]: listener }, [ASKER]);

  await click(guest, 'accept-stage');
  await click(guest, 'consent-agree');
  assert.equal(await guest.evaluate(() => window.opened.length), 0, 'no device was opened so far');
  await click(guest, 'turn-on-microphone');
  await setMicrophone(host, false);
  await isHeard(site, guest, listener);
  await goesOn('on stage');
  for (const [name, page] of Object.entries({ host, guest, listener })) await look(page, `webinar-stage-${name}`);

  await personAction(host, id, 'send-to-audience');
  await eventually('the microphone is released', guest, () => window.opened.every(({ readyState }) => readyState === 'ended'));
  await eventually('the guest is off the stage', listener, (id) => !window.plenary.debug().tiles.some(({ participant }) => participant === id), id);
  await goesOn('back in the audience');
}

async function stayOnStage(site, t, guest, listener) {
  await personAction(site.host, await idOf(guest), 'invite-to-stage');
  await click(guest, 'accept-stage');
  await click(guest, 'turn-on-microphone');
  await hasMicrophone(guest, true);
  await checkNoRefusals(site);
  await checkNames(site, { [GUEST]: guest, [LISTENER]: listener }, [ASKER, GUEST]);

  await reload(guest, 'the guest');
  await byId(guest, 'leave-stage').waitFor();
  await isHeard(site, guest, listener);
  await loseNode(site, t, guest);
  await isHeard(site, guest, listener);
  await checkNames(site, { [GUEST]: guest, [LISTENER]: listener }, [ASKER, GUEST]);
}

async function removeListener({ host }, listener) {
  assert.deepEqual([await listener.evaluate(() => window.opened.length), await has(listener, '[data-testid=consent-question]')], [0, false]);
  await findAndChoose(host, LISTENER, await idOf(listener), 'remove');
  await click(host, 'confirm');
  await isGone(listener, 'call');
  await countsPeople(host, SIZE + 2);
}

async function checkAttendance({ host, look }) {
  await click(host, 'recap');
  await click(host, 'tab-attendance');
  await click(host, 'download-attendance');
  await eventually('the attendance is saved', host, () => window.downloads.length === 1);
  const rows = (await host.evaluate(() => window.downloads[0])).trim().split('\n').slice(1);
  assert.equal(rows.length, SIZE + 3);
  assert.equal(new Set(rows.flatMap((row) => row.match(/Student \d+/u) ?? [])).size, SIZE + 2);
  await look(host, 'webinar-attendance');
}

story(`a webinar with ${SIZE} scripted attendees`, async (site, t) => {
  const { host, look } = site;
  await schedule(site, 'webinar', () => look(host, 'webinar-form'));
  await addSlides(site, PAGES);
  await joinAsHost(site);
  await click(host, 'go-live');
  await isGone(host, 'backstage');
  await startRecording(host);
  const [guest, listener] = [await attend(site, GUEST), await attend(site, LISTENER)];

  site.sendCrowd({ part: 'attendee' });
  await site.crowd.untilPresent();
  await countsPeople(host, SIZE + 3);
  await site.crowd.untilReceived(await idOf(host), ['audio', 'video']);
  await look(host, 'webinar-host');
  await look(guest, 'webinar-attendee');

  await askAndReact(site, guest);
  const voteMs = await runPoll(site, [guest, listener], 'webinar-poll');
  t.diagnostic(`all have voted after ${Math.round(voteMs)} ms`);
  await present(site, 'webinar-slides-dialog');
  const { crowdMs } = await turnSlides(site, t, listener, PAGES);
  await visitStage(site, guest, listener);
  await stayOnStage(site, t, guest, listener);
  await removeListener(site, listener);

  await endMeeting(host);
  await checkAttendance(site);
  reportDuration(t, 'until all have voted', voteMs, VOTE_MS);
  reportDuration(t, 'until 95 % of the crowd have a turned slide', crowdMs, TURN_MS);
});
