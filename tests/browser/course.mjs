// A weekly course of 30 dates, with clocks that jump from one date to the next. Only Chromium's driver can set a page's clock.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { endMeeting, eventually, newPage, until } from './lib/browser.mjs';
import { smallCamera } from './lib/devices.mjs';
import { inspect } from './lib/inspect.mjs';
import { isInCall } from './lib/panels.mjs';
import { chooseFile, pdfFile } from './lib/pdf.mjs';
import { runCommand } from './lib/process.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, click, find, keepDownloads, says } from './lib/steps.mjs';
import { present, showPanel, showsSlide, startRecording } from './lib/stories.mjs';

const NAMES = { root: 'Ada', tess: 'Tess Varga', uma: 'Uma Rao', kim: 'Kim Berg', sam: 'Sam Okafor', lea: 'Lea Sato' };
const PASSWORD = 'correct horse';
/** The weeks of the term, of which one is cancelled. */
const WEEKS = Array.from({ length: 31 }, (_, index) => index + 1);
const [RECORDED, CANCELLED, SUBSTITUTED, ENROLLED] = [3, 7, 10, 12];
const HELD = WEEKS.filter((week) => week !== CANCELLED);
const DAY_MS = 86_400_000;

const shared = useCluster(1, ['--faults']);

const studentsIn = (week) => ['kim', ...(week % 5 === 0 ? ['sam'] : []), ...(week >= ENROLLED && week % 4 === 0 ? ['lea'] : [])];

const addressOf = (user) => `${user}@school.example`;

/** In the page: it joins without devices, which saves CPU time. */
function turnOffDevices() {
  if (localStorage.getItem('plenary.prefs') === null) localStorage.setItem('plenary.prefs', '{"cameraOn":false,"micOn":false}');
}

/** Returns a page for each person, and a function that sends a request with its cookie. */
async function createAccounts(origin) {
  const { cluster, browser } = shared;
  const pages = {};
  async function send(user, method, path, data) {
    const response = await pages[user].request.fetch(`${origin}/api/${path}`, { method, data, headers: { origin } });
    assert.ok(response.ok(), `${method} ${path}: ${await response.text()}`);
    return (await response.json()).data;
  }
  for (const [user, name] of Object.entries(NAMES)) {
    pages[user] = await newPage(browser, { reducedMotion: 'reduce', timezoneId: 'UTC', deviceScaleFactor: process.env.SCREENSHOTS ? 1 : 0.5 });
    await Promise.all([smallCamera(pages[user]), ...[turnOffDevices, keepDownloads].map((script) => pages[user].addInitScript(script))]);
    const email = addressOf(user);
    const { link } = user === 'root' ? JSON.parse(await runCommand('init', '--data-dir', cluster.data(1), '--json')) : await send('root', 'POST', 'auth/invitations', { email });
    await send(user, 'POST', 'auth/accept', { invitation: link.split(/[/#]/u).at(-1), name, email, password: PASSWORD });
  }
  return { pages, send };
}

async function startCourse() {
  const { cluster } = shared;
  const [{ origin }] = cluster.nodes;
  const { pages, send } = await createAccounts(origin);
  const [problems, signedIn] = [[], new Set()];
  /** A session doesn't last the term. */
  async function signIn(user) {
    if (!signedIn.has(user)) await send(user, 'POST', 'auth/login', { email: addressOf(user), password: PASSWORD });
    signedIn.add(user);
  }
  const first = Math.ceil(Date.now() / DAY_MS) * DAY_MS + 3 * DAY_MS + 10 * 3_600_000;
  const at = (minutes) => new Date(first + minutes * 60_000).toISOString();
  const recurrence = { rrule: `FREQ=WEEKLY;COUNT=${WEEKS.length}`, timezone: 'UTC' };
  const features = { breakout_rooms_enabled: true };
  const body = { meeting_name: 'Optics', meeting_start_time: at(0), meeting_end_time: at(90), recurrence, features, participants: ['kim', 'sam'].map(addressOf) };
  const { id } = await send('tess', 'POST', 'meeting', body);
  let offsetMs = 0;
  return {
    pages,
    problems,
    dayOf: (week) => at((week - 1) * 7 * 24 * 60).slice(0, 10),
    look: async (page, view) => void problems.push(...(await inspect(page, view))),
    request: (user, method, path, body) => signIn(user).then(() => send(user, method, `meeting/${id}${path}`, body)),
    /** Sets the clock to so many days after the start of a week's date. */
    async travel(week, days) {
      offsetMs = first + (7 * (week - 1) + days) * DAY_MS - Date.now();
      await cluster.setClock(1, Math.round(offsetMs / 1000));
      signedIn.clear();
    },
    async open(user, path) {
      await signIn(user);
      await pages[user].clock.setSystemTime(Date.now() + offsetMs);
      await pages[user].goto(origin + (path.startsWith('/admin') ? path : `/m/${id}${path}`));
      return pages[user];
    },
  };
}

/** Prepares the next date on the page of the series. */
async function prepare({ open, look }, week) {
  const page = await open('tess', '/details');
  await click(page, 'prepare-occurrence');
  const dialog = page.getByRole('dialog');
  await chooseFile(page, pdfFile(2, { name: `Week ${week}.pdf` }), 'dialog');
  await dialog.locator('[data-testid=deck][data-ready="2"]').waitFor();
  await dialog.getByTestId('add-poll').click();
  await byId(page, 'poll-question').fill(`Was week ${week} clear?`);
  for (const [index, option] of ['Yes', 'No'].entries()) await byId(page, 'poll-option', `[aria-label="Option ${index + 1}"]`).fill(option);
  if (week === RECORDED) await look(page, 'course-poll');
  await click(page, 'save-poll');
  await says(page, 'draft-poll', `week ${week}`);
  if (week !== RECORDED) return;
  await byId(page, 'group-count').fill('2');
  await click(page, 'shuffle-groups');
  await click(page, 'save-groups');
  await says(page, 'prepared', '1 deck · 1 poll · 2 groups');
  await look(page, 'course-prepare');
  await page.keyboard.press('Escape');
  await look(page, 'course-details');
}

async function enter({ open }, user) {
  const page = await open(user, '');
  await byId(page, 'name').fill(NAMES[user]);
  await click(page, 'join');
  await isInCall(page, user);
  return page;
}

async function useGroups({ look }, host) {
  await showPanel(host, 'breakouts');
  await byId(host, 'use-groups').waitFor();
  await look(host, 'course-use-groups');
  await click(host, 'use-groups');
  await says(host, 'room-board', 'Group 2');
  await host.locator('[data-room]:not([data-room=""])', { hasText: NAMES.kim }).waitFor();
}

async function record({ request }, host, kim) {
  await click(host, 'camera');
  await startRecording(host);
  await click(kim, 'consent-agree');
  await until('something is recorded', async () => (await request('tess', 'GET', '/recordings?compose=false')).recordings[0].duration_seconds >= 3);
  await click(host, 'camera');
}

/** Today's deck and poll come first in their lists. */
async function teach(course, week) {
  const host = await enter(course, week === SUBSTITUTED ? 'uma' : 'tess');
  const [kim] = await Promise.all(studentsIn(week).map((user) => enter(course, user)));
  await present({ host });
  await showsSlide(kim, 1);
  await says(kim, 'slides-tile', `Week ${week}`);
  if (week === RECORDED) await record(course, host, kim);
  await showPanel(host, 'activities');
  await click(host, 'tab-polls');
  await click(host, 'start-poll');
  await byId(host, 'poll', '[data-status=open]').getByText(`Was week ${week} clear?`).waitFor();
  await showPanel(kim, 'activities');
  await click(kim, 'tab-polls');
  await click(kim, 'panel-activities', ' [data-testid=vote] input');
  await click(kim, 'panel-activities', ' [data-testid=submit-vote]');
  await says(host, 'voters', '1');
  if (week === RECORDED) await useGroups(course, host);
  await endMeeting(host);
}

async function visitAlone(course) {
  await course.travel(RECORDED, 2);
  const page = await course.open('tess', '/details');
  await page.getByRole('button', { name: 'Start', exact: true }).click();
  await click(page, 'join');
  await isInCall(page, 'the teacher');
  await endMeeting(page);
  await says(await course.open('kim', '/recap?tab=polls'), 'poll', `week ${RECORDED}`);
}

async function cancel({ open }) {
  const page = await open('tess', '/details');
  await click(page, 'cancel-occurrence');
  await click(page, 'confirm-cancel');
  await says(page, 'occurrence', 'Cancelled');
}

async function findThirdDate({ open, look }) {
  const page = await open('kim', '/recap');
  await byId(page, 'occurrence').selectOption('2');
  await byId(page, 'recording').waitFor();
  await click(page, 'tab-polls');
  await says(page, 'poll', 'Was week 3 clear?');
  assert.equal(await page.getByTestId('poll').count(), 1);
  await click(page, 'tab-whiteboards');
  await says(page, 'recap-whiteboard', 'Week 3');
  await says(page, 'slide-text', 'Page 1');
  assert.equal(await page.getByTestId('recap-whiteboard').count(), 1);
  await look(page, 'course-third-date');
  await click(page, 'tab-overview');
  await click(page, 'recording');
  await find(page, '[data-testid=player] video').waitFor();
  return new URL(page.url()).pathname.replace(/^\/m\/\w+/u, '');
}

/** An invitation opens what was shown, but a recording only for those who were there, or with whom it is shared. */
async function checkLateStudent({ open, request, look }, recording) {
  const weeksOf = async (list, field) => (await request('lea', 'GET', `/${list}?from=2000-01-01&limit=100`))[list].map((one) => Number(/\d+/u.exec(one[field])));
  await request('tess', 'POST', '/polls', { question: 'What is in exam 99?', options: ['This', 'That'], status: 'draft' });
  for (const weeks of [await weeksOf('polls', 'question'), await weeksOf('whiteboards', 'name')]) assert.deepEqual(weeks.sort((a, b) => a - b), HELD);
  const { whiteboards } = await request('lea', 'GET', '/whiteboards');
  const { slides } = await request('lea', 'GET', `/whiteboards/${whiteboards[RECORDED - 1].id}/slides`);
  assert.deepEqual(slides.map(({ page }) => page), [1], 'the second page was never shown');
  const page = await open('lea', recording);
  await eventually('the recording is withheld', page, () => /isn.t available/u.test(document.querySelector('h1')?.textContent));

  const tess = await open('tess', recording);
  await click(tess, 'share-recording');
  await byId(tess, 'share-expiry').selectOption('date');
  await byId(tess, 'share-last-day').fill(new Date(Date.now() + 250 * DAY_MS).toISOString().slice(0, 10));
  await look(tess, 'course-share');
  await click(tess, 'save-share');
  await says(tess, 'share-state', '11:59');
  await find(await open('lea', recording), '[data-testid=player] video').waitFor();
}

async function checkAttendance({ open, look }) {
  const page = await open('tess', '/recap?tab=series');
  await says(page, 'series-attendance', `${HELD.length} dates`);
  const table = () => page.getByTestId('series-person').evaluateAll((rows) => rows.map((row) => [...row.children].map(({ textContent }) => textContent.trim())));
  const rowOf = (user) => {
    const cells = HELD.map((week) => (studentsIn(week).includes(user) ? '1' : user === 'lea' && week < ENROLLED ? '' : 'Absent'));
    return [NAMES[user], ...['1', 'Absent'].map((kind) => String(cells.filter((cell) => cell === kind).length)), ...cells];
  };
  const students = ['kim', 'lea', 'sam'];
  const rows = (await table()).map(([name, attended, absent, ...cells]) => [name, attended, absent, ...cells.map((cell) => cell.replace(/\d+/u, '1'))]);
  assert.deepEqual(rows.slice(0, 3), students.map(rowOf));
  assert.deepEqual(rows.slice(3).map((row) => row.slice(0, 2)), [[NAMES.tess, '29'], [NAMES.uma, '1']]);
  await look(page, 'course-attendance');
  await byId(page, 'search').fill('okaf');
  await until('the search finds one', async () => (await table()).length === 1);
  await click(page, 'download-series');
  await eventually('the table is saved', page, () => window.downloads[0]?.trim().split('\n').length === 6);
}

async function followUpComplaint({ open, look, dayOf }) {
  const page = await open('root', '/admin/users?q=Sam');
  await page.getByRole('row', { name: NAMES.sam }).getByTestId('user-actions').click();
  await click(page, 'user-calls');
  await says(page, 'calls', 'Optics');
  assert.equal(await page.locator('[data-testid=calls] a').count(), HELD.filter((week) => studentsIn(week).includes('sam')).length);
  await look(page, 'course-calls');
  await click(page, 'calls', ' a');
  assert.equal(await byId(page, 'quality-day').inputValue(), dayOf(30));
  await look(page, 'course-quality');
}

test('a course keeps each of its 30 dates', { timeout: 1_500_000 }, async () => {
  const course = await startCourse();
  for (const week of WEEKS) {
    await course.travel(week, -2);
    if (week === CANCELLED) {
      await cancel(course);
      continue;
    }
    if (week === SUBSTITUTED) await course.request('tess', 'PATCH', '', { co_hosts: [addressOf('uma')] });
    if (week === ENROLLED) await course.request('tess', 'POST', '/participants', { participants: [addressOf('lea')] });
    await prepare(course, week);
    await course.travel(week, 0);
    await teach(course, week);
    if (week === RECORDED) await visitAlone(course);
  }
  await checkLateStudent(course, await findThirdDate(course));
  await checkAttendance(course);
  await followUpComplaint(course);
  assert.deepEqual([...course.problems, ...Object.values(course.pages).flatMap(({ faults }) => faults)], []);
});
