// A school chooses its preset: a student can't host or record, a guest is marked and can't write privately to a student, and
// attendees get a recording only once the teacher shares it. It runs in Chromium, where the pages are also inspected, and in Firefox.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { endMeeting, eventually, launch, newPage, until } from './lib/browser.mjs';
import { camera } from './lib/devices.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { addInterface } from './lib/network.mjs';
import { isInCall, pressShortcut } from './lib/panels.mjs';
import { runCommand, startCluster } from './lib/process.mjs';
import { byId, click, find, says, submit } from './lib/steps.mjs';

const PASSWORD = 'correct horse';
const [TEACHER, STUDENT] = ['Tess Varga', 'Sam Okafor'];

addInterface();

/** In the page: the user joins without devices, which saves CPU time. */
function turnOffDevices() {
  if (localStorage.getItem('plenary.prefs') === null) localStorage.setItem('plenary.prefs', '{"cameraOn":false,"micOn":false}');
}

/** Sends a request with the page's cookie, as someone would who goes around the interface. Returns its data, or the error's code. */
const ask = (page, method, path, body) =>
  page.evaluate(async ([method, path, body]) => {
    const response = await fetch(path, { method, headers: { 'content-type': 'application/json' }, ...(body && { body: JSON.stringify(body) }) });
    const reply = await response.json();
    return response.ok ? reply.data : reply.code;
  }, [method, path, body ?? null]);

/** Those of these test ids that the page has. */
const offered = (page, ...ids) => page.evaluate((ids) => ids.filter((id) => document.querySelector(`[data-testid=${id}]`)), ids);

async function startSchool(t, launchBrowser) {
  const [cluster, browser] = await Promise.all([startCluster(1), launchBrowser()]);
  t.after(async () => {
    await browser.close();
    await cluster.stop();
  });
  const site = cluster.nodes[0].origin;
  /** Opens a link in a browser of somebody else. */
  const open = async (link, prepare = (page) => page.addInitScript(turnOffDevices)) => {
    const page = await newPage(browser, { reducedMotion: 'reduce', deviceScaleFactor: process.env.SCREENSHOTS ? 1 : 0.5 });
    await prepare(page);
    const { pathname, hash } = new URL(link, site);
    await page.goto(site + pathname + hash);
    return page;
  };
  return { cluster, site, open };
}

async function choosePreset({ cluster, site, open }, look) {
  const admin = await open(JSON.parse(await runCommand('init', '--data-dir', cluster.data(1), '--json')).link);
  await submit(admin, { name: 'Ada', email: 'ada@school.example', password: PASSWORD });
  await byId(admin, 'preset-prompt').waitFor();
  await look(admin, 'preset-prompt');
  await click(admin, 'suggest-school');
  await byId(admin, 'policy-recording_days').fill('90');
  await click(admin, 'save-policy');
  await byId(admin, 'confirm-policy').waitFor();
  await look(admin, 'policy-review');
  await click(admin, 'confirm-policy');
  await says(admin, 'policy-status', 'Saved.');

  await admin.reload();
  await byId(admin, 'preset-school', ':checked').waitFor();
  await look(admin, 'policies');
  await admin.goto(`${site}/admin/audit`);
  await says(admin, 'audit', 'Changed the policy');
  return admin;
}

async function signUp({ open }, admin, name, role, prepare) {
  const { link } = await ask(admin, 'POST', '/api/auth/invitations', { email: `${role}@school.example`, user_type: role });
  const page = await open(link, prepare);
  await eventually('the address is filled in', page, () => document.querySelector('[data-testid=email]')?.value);
  await submit(page, { name, password: PASSWORD });
  await says(page, 'account', name);
  await byId(page, 'upcoming').waitFor();
  return page;
}

async function checkStudentCannotHost({ site }, student, look) {
  assert.deepEqual(await offered(student, 'create', 'create-encrypted', 'schedule', 'personal-room', 'preset-prompt'), []);
  await look(student, 'student-home');
  await student.goto(`${site}/schedule`);
  await says(student, 'empty', 'doesn’t let you create meetings');
  assert.equal(await ask(student, 'POST', '/api/meeting', { meeting_name: 'Party', meeting_type: 'instant' }), 'POLICY_DENIED');
}

/** Returns the id of the meeting, which the teacher has joined. */
async function startClass(teacher, look) {
  assert.deepEqual(await offered(teacher, 'create', 'create-encrypted', 'personal-room'), ['create', 'personal-room']);
  await click(teacher, 'schedule');
  await byId(teacher, 'schedule-title').fill('Physics');
  await byId(teacher, 'schedule-private-chat', ':disabled').waitFor();
  await byId(teacher, 'invitee-input').fill('student@school.example');
  await byId(teacher, 'invitee-input').press('Enter');
  await says(teacher, 'invitee', STUDENT);
  await look(teacher, 'schedule-with-locks');
  await click(teacher, 'schedule-save');
  await byId(teacher, 'details-join').waitFor();
  const meeting = await teacher.evaluate(() => location.pathname.split('/').at(-2));
  await click(teacher, 'details-join');
  await click(teacher, 'join');
  await isInCall(teacher, 'the teacher');
  return meeting;
}

/** The guest takes the student's name. */
async function checkGuest({ open }, meeting, teacher, student) {
  const guest = await open(`/m/${meeting}`);
  await byId(guest, 'name').fill(STUDENT);
  await click(guest, 'join');
  await says(teacher, 'knocking', 'Guest');
  await click(teacher, 'admit');
  await isInCall(guest, 'the guest');
  await pressShortcut(student, 'p');
  await eventually('only the guest is marked', student, () => {
    const names = document.querySelectorAll('[data-testid=people-list] [data-testid=person-name]');
    return names.length === 3 && document.querySelectorAll('[data-testid=people-list] [data-testid=guest-mark]').length === 1;
  });

  await guest.reload();
  await isInCall(guest, 'the guest, after a reload,');
  await eventually('the guest sees the others', guest, () => window.plenary.debug().tiles.length === 3);
  await pressShortcut(guest, 'c');
  await click(guest, 'recipient');
  await byId(guest, 'private-chat-limited').waitFor();
  const recipients = await guest.evaluate(() => [...document.querySelectorAll('[data-testid=recipients] [role=option]')].map(({ textContent }) => textContent));
  assert.deepEqual(recipients.map((text) => [TEACHER, STUDENT, 'Everyone'].find((name) => text.includes(name))), ['Everyone', TEACHER]);
  await pressShortcut(teacher, 'k');
  await byId(teacher, 'private-chat', ':disabled').waitFor();
  await click(teacher, 'close-panel');
  await guest.context().close();
}

async function record(meeting, teacher, student) {
  await pressShortcut(student, 'o');
  await byId(student, 'recording-dialog').waitFor();
  assert.deepEqual(await offered(student, 'start-recording'), []);
  await click(student, 'close-recording');
  assert.equal(await ask(student, 'POST', `/api/meeting/${meeting}/recordings/start`, {}), 'UNAUTHORIZED_RECORDING');

  await pressShortcut(teacher, 'o');
  await click(teacher, 'start-recording');
  await click(student, 'consent-agree');
  await until('something is recorded', async () => (await ask(teacher, 'GET', `/api/meeting/${meeting}/recordings`)).recordings[0].duration_seconds >= 2);
  await teacher.bringToFront();
  await endMeeting(teacher);
  await byId(student, 'recap').waitFor();
}

async function checkSharing({ site }, meeting, teacher, student, look) {
  const path = `/api/meeting/${meeting}/recordings`;
  const { id } = await until('the recording is ready', async () => (await ask(teacher, 'GET', path)).recordings.find(({ status }) => status === 'ready'));
  assert.deepEqual((await ask(student, 'GET', path)).recordings, []);
  await student.goto(`${site}/m/${meeting}/recordings/${id}`);
  await eventually('the recording is withheld', student, () => /isn.t available/u.test(document.querySelector('h1')?.textContent));

  await teacher.goto(`${site}/m/${meeting}/recordings`);
  await byId(teacher, 'hosts-only').waitFor();
  await click(teacher, 'share-recording');
  await click(teacher, 'audience-invitees');
  assert.deepEqual(await offered(teacher, 'audience-anyone'), []);
  await click(teacher, 'save-share');
  await byId(teacher, 'share-link').waitFor();
  await look(teacher, 'share-without-public');

  await student.reload();
  await find(student, '[data-testid=player] video').waitFor();
  assert.deepEqual(await offered(student, 'downloads'), []);
}

/** Only the page's clock moves on, which Firefox's driver can't do. The server's part has its own tests. */
async function checkIdleSignOut({ site }, admin, look) {
  await admin.goto(`${site}/admin/policies`);
  await byId(admin, 'policy-idle').selectOption('30');
  await click(admin, 'save-policy');
  await eventually('the session is renewed', admin, () => localStorage.getItem('plenary.renewed') !== null);
  await admin.clock.setFixedTime(Date.now() + 29 * 60_000);
  await byId(admin, 'stay-signed-in').waitFor();
  await look(admin, 'idle-warning');
  await admin.clock.setFixedTime(Date.now() + 30 * 60_000);
  await byId(admin, 'sign-in-again').waitFor();
  assert.deepEqual(await offered(admin, 'policy-form', 'account', 'idle-dialog'), []);
}

for (const [name, launchBrowser] of Object.entries({ Chromium: launch, Firefox: launchFirefox })) {
  test(`the school preset limits students and guests in ${name}`, { timeout: 300_000 }, async (t) => {
    const school = await startSchool(t, launchBrowser);
    const inspects = name === 'Chromium';
    const problems = [];
    const look = async (page, title) => void (inspects && problems.push(...(await inspect(page, title))));

    const admin = await choosePreset(school, look);
    const teacher = await signUp(school, admin, TEACHER, 'teacher', camera({ width: 320, height: 180, frameRate: 10 }));
    const student = await signUp(school, admin, STUDENT, 'student');
    await checkStudentCannotHost(school, student, look);
    const meeting = await startClass(teacher, look);
    await student.goto(`${school.site}/m/${meeting}`);
    await click(student, 'join');
    await isInCall(student, 'the student');
    await checkGuest(school, meeting, teacher, student);
    await record(meeting, teacher, student);
    await checkSharing(school, meeting, teacher, student, look);
    if (inspects) await checkIdleSignOut(school, admin, look);
    assert.deepEqual(problems, []);
    // Firefox reports the connections of a page that it leaves as errors.
    if (inspects) assert.deepEqual([admin, teacher, student].flatMap(({ faults }) => faults), []);
  });
}
