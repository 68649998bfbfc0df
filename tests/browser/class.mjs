// A school's first class, through the interface alone, on three nodes behind a load balancer: from the import of its users
// to a shared recording. It runs in Chromium, where each page is also inspected, empty and full, and in Firefox.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join as joinPath } from 'node:path';
import { test } from 'node:test';

import { endMeeting, eventually, join, launch, newPage, receivesMedia, until } from './lib/browser.mjs';
import { smallCamera } from './lib/devices.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { startMailServer } from './lib/mailbox.mjs';
import { addInterface } from './lib/network.mjs';
import { isInCall, pressShortcut } from './lib/panels.mjs';
import { runCommand, startCluster } from './lib/process.mjs';
import { startProvider } from './lib/provider.mjs';
import { startProxy } from './lib/proxy.mjs';
import { byId, click, find, keepDownloads, says, submit } from './lib/steps.mjs';
import { draw, shows } from './lib/whiteboards.mjs';

/** Mails need the site's URL before the nodes start. The port is free, since the test has its own network namespace. */
const SITE = 'http://127.0.0.1:8080';
const PASSWORD = 'correct horse';
const TITLE = 'Physics 9b';
const STUDENTS = ['Zoë Müller', 'Ben Okafor', 'Chloé Dubois', 'Dan Weiß', 'Eva Lind', 'Finn Berg', 'Gus Moreno', 'Hana Sato', 'Ivo Petrov', 'Jo Park'].map(
  (name, index) => ({ name, email: `student${index + 1}@school.example` }),
);
const [PRESENT, ABSENT] = STUDENTS;
const ADMINISTRATION = ['users', 'invitations', 'sso', 'policies', 'meetings', 'streams', 'analytics', 'usage', 'audit', 'retention', 'outbox', 'jobs', 'integrations', 'keys', 'webhooks', 'branding', 'cluster'];

addInterface();

async function startSchool(t, launchBrowser) {
  const mail = await startMailServer();
  // Another host than the site's, so that the browser treats the provider as another site.
  const provider = await startProvider({ host: '127.0.0.2', users: { tess: { name: 'Tess Varga', email: 'tess@school.example', user_type: 'teacher' } } });
  const settings = { 'http.url': SITE, 'mail.smtp': mail.url, 'mail.from': 'plenary@school.example', 'auth.issuers': JSON.stringify([provider.settings]) };
  const options = Object.entries(settings).flatMap(([key, value]) => ['--set', `${key}=${value}`]);
  const [cluster, browser] = await Promise.all([startCluster(3, options), launchBrowser()]);
  const proxy = await startProxy(cluster.nodes.map(({ origin }) => origin), Number(new URL(SITE).port));
  t.after(async () => {
    await browser.close();
    proxy.stop();
    await Promise.all([provider.close(), mail.close()]);
    await cluster.stop();
  });
  /** Opens a URL in a browser of somebody else. */
  const open = async (url) => {
    const page = await newPage(browser, { reducedMotion: 'reduce', deviceScaleFactor: process.env.SCREENSHOTS ? 1 : 0.5 });
    await Promise.all([smallCamera(page), page.addInitScript(keepDownloads)]);
    await page.goto(url);
    return page;
  };
  return { mail, cluster, open };
}

/** Sets a date or time field. The keys for that differ between browsers and languages. */
async function choose(page, id, value) {
  await byId(page, id).waitFor();
  await page.evaluate(([id, value]) => {
    Object.assign(document.querySelector(`[data-testid=${id}]`), { value }).dispatchEvent(new Event('input', { bubbles: true }));
  }, [id, value]);
}

const inDays = (days) => new Date(Date.now() + days * 86_400_000).toISOString().slice(0, 10);

async function importUsers({ cluster, open }, look) {
  const { link } = JSON.parse(await runCommand('init', '--data-dir', cluster.data(1), '--json'));
  const admin = await open(link);
  await look(admin, 'invitation');
  await submit(admin, { name: 'Ada', email: 'ada@school.example', password: PASSWORD });
  await click(admin, 'administration');
  await byId(admin, 'user-list').waitFor();
  await look.atAdministration(admin, 'empty');
  await admin.goto(`${SITE}/admin/invitations`);
  await click(admin, 'import-users');
  // As Excel saves it in Germany.
  const file = joinPath(cluster.data(1), '..', 'students.csv');
  await writeFile(file, ['Klasse 9b;', 'Name;E-Mail-Adresse', ...STUDENTS.map(({ name, email }) => `${name};${email}`), ';', ''].join('\r\n'), 'latin1');
  await byId(admin, 'import-file').setInputFiles(file);
  await says(admin, 'import-preview', PRESENT.name);
  await look(admin, 'import');
  await click(admin, 'confirm-import');
  for (const { email } of STUDENTS) await says(admin, 'invitation-list', email);
  return admin;
}

async function signInTeacher({ open }, look) {
  const teacher = await open(SITE);
  await look(teacher, 'landing');
  await click(teacher, 'sign-in');
  await byId(teacher, 'provider').waitFor();
  await look(teacher, 'sign-in');
  await click(teacher, 'provider');
  await find(teacher, 'input[name=user]').fill('tess');
  await find(teacher, 'form button').click();
  await says(teacher, 'account', 'Tess Varga');
  await look.atPages(teacher, { past: 'past-empty', recordings: 'recordings-empty', account: 'account', reset: 'reset', '': 'home-empty' });
  return teacher;
}

async function schedule(teacher, look) {
  await click(teacher, 'schedule');
  await byId(teacher, 'schedule-title').fill(TITLE);
  await look(teacher, 'schedule-empty');
  await choose(teacher, 'schedule-date', inDays(2));
  await choose(teacher, 'schedule-time', '09:00');
  await byId(teacher, 'schedule-repeat').selectOption('weekly');
  await byId(teacher, 'schedule-password').fill('newton');
  // One student comes from the directory, and the others from a mail program.
  await byId(teacher, 'invitee-input').fill('zoe');
  await says(teacher, 'suggestion', PRESENT.name);
  await click(teacher, 'suggestion');
  await teacher.evaluate((text) => {
    // Firefox ignores the data that a script passes to the constructor.
    const paste = Object.assign(new Event('paste', { bubbles: true, cancelable: true }), { clipboardData: { getData: () => text } });
    document.querySelector('[data-testid=invitee-input]').dispatchEvent(paste);
  }, STUDENTS.slice(1).map(({ name, email }) => `"${name.split(' ').reverse().join(', ')}" <${email}>`).join('; '));
  await says(teacher, 'invitee', STUDENTS.at(-1).email);
  await look(teacher, 'schedule-full');
  await click(teacher, 'schedule-save');

  await click(teacher, 'occurrence', ':nth-child(2) [data-testid=move-occurrence]');
  await choose(teacher, 'move-date', inDays(10));
  await click(teacher, 'confirm-move');
  await says(teacher, 'occurrence', 'Moved');
  await says(teacher, 'invitee', PRESENT.name);
  await look(teacher, 'details');
}

async function holdClass(teacher, { mail, open }, look) {
  const student = await open(await mail.link(PRESENT.email, /\/m\//u));
  await says(student, 'meeting-host', 'Tess Varga');
  await byId(student, 'starts-in').waitFor();
  await look(student, 'preview');

  await click(teacher, 'details-join');
  await click(teacher, 'join');
  await isInCall(teacher, 'the teacher');
  await join(student, PRESENT.name);

  await pressShortcut(teacher, 'o');
  await click(teacher, 'start-recording');
  await says(student, 'sharing-notice', 'share');
  await click(student, 'consent-agree');
  await byId(teacher, 'recording-indicator').waitFor();
  await pressShortcut(teacher, 'd');
  await click(teacher, 'new-whiteboard');
  await shows(teacher, 'the teacher', 0);
  await draw(teacher, [0.5, 0.5]);
  await shows(student, 'the student', 1);
  // The recording gets a drawing once it is stored. The lesson then goes on for a moment.
  await until('the drawing is stored', () =>
    teacher.evaluate(async () => {
      const [whiteboard] = Object.keys(window.plenary.debug().whiteboards);
      const { data } = await (await fetch(`/api/meeting/${location.pathname.split('/').at(-1)}/whiteboards/${whiteboard}`)).json();
      return data.elements === 1;
    }),
  );
  await Promise.all([receivesMedia(student, 'the student'), look.duringClass()]);

  await endMeeting(teacher);
  await byId(student, 'recap').waitFor();
  await student.context().close();
}

async function shareRecording(teacher, look) {
  await teacher.goto(SITE);
  await says(teacher, 'past-meeting', TITLE);
  await click(teacher, 'past-meeting', ' [data-testid=open]');
  await click(teacher, 'tab-attendance');
  await click(teacher, 'download-attendance');
  await eventually('the attendance is saved', teacher, () => window.downloads.length === 1);
  const [attendance] = await teacher.evaluate(() => window.downloads);
  const rowOf = ({ email }) => attendance.split('\n').find((row) => row.includes(email));
  assert.match(rowOf(PRESENT), /Zoë Müller.*\d\d:\d\d/u, attendance);
  assert.doesNotMatch(rowOf(ABSENT), /\d\d:\d\d/u, attendance);
  await look(teacher, 'recap-attendance');

  await click(teacher, 'tab-overview');
  await byId(teacher, 'share-recording').waitFor();
  await look(teacher, 'recap');
  await click(teacher, 'share-recording');
  await click(teacher, 'audience-invitees');
  await click(teacher, 'save-share');
  await byId(teacher, 'share-link').waitFor();
  await look(teacher, 'share');
  await click(teacher, 'close-share');
  // Others find the recording once it can be played.
  await click(teacher, 'recording');
  await byId(teacher, 'player').waitFor();
  await look.atPages(teacher, { past: 'past-full', recordings: 'recordings-full', '': 'home-full', '?view=week': 'home-week' });
}

async function playRecording({ mail, open }, look) {
  const absent = await open(await mail.link(ABSENT.email, /\/invite\//u));
  await eventually('the name is filled in', absent, (name) => document.querySelector('[data-testid=name]')?.value === name, ABSENT.name);
  await submit(absent, { password: PASSWORD });
  await says(absent, 'listed-recording', TITLE);
  await click(absent, 'listed-recording', ' [data-testid=open]');
  await byId(absent, 'player').waitFor();
  await look(absent, 'player');
  await click(absent, 'start');
  await eventually('the absent student sees the teacher', absent, () => [...document.querySelectorAll('[data-testid=player] video')].some((video) => video.videoWidth > 0 && video.currentTime > 0));
  await byId(absent, 'recorded-whiteboard', '[data-elements="1"]').waitFor();
  return absent;
}

for (const [name, launchBrowser] of Object.entries({ Chromium: launch, Firefox: launchFirefox })) {
  test(`a class is scheduled, held, recorded and shared in ${name}`, { timeout: 900_000 }, async (t) => {
    const school = await startSchool(t, launchBrowser);
    const inspects = name === 'Chromium';
    const problems = [];
    const look = async (page, title) => void (inspects && problems.push(...(await inspect(page, title))));
    look.atPages = async (page, titles) => {
      for (const [path, title] of inspects ? Object.entries(titles) : []) {
        await page.goto(`${SITE}/${path}`);
        await look(page, title);
      }
    };
    look.atAdministration = (page, state) => look.atPages(page, Object.fromEntries(ADMINISTRATION.map((section) => [`admin/${section}`, `${section}-${state}`])));

    const admin = await importUsers(school, look);
    look.duringClass = () => look.atPages(admin, { 'admin/meetings': 'meetings-live' });
    const teacher = await signInTeacher(school, look);
    await schedule(teacher, look);
    await holdClass(teacher, school, look);
    await shareRecording(teacher, look);
    const absent = await playRecording(school, look);
    await look.atAdministration(admin, 'full');
    await admin.goto(`${SITE}/admin/audit`);
    await eventually('the audit trail has the share', admin, () => /Shared a recording/u.test(document.querySelector('main')?.textContent));
    assert.deepEqual(problems, []);
    // Firefox reports the connections of a page that it leaves as errors.
    if (inspects) assert.deepEqual([admin, teacher, absent].flatMap(({ faults }) => faults), []);
  });
}
