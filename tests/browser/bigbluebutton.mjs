// Two unchanged clients of BigBlueButton's API, each of which holds a class on three nodes. A small server plays the learning platform.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createHmac } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import bbb from 'bigbluebutton-js';

import { eventually, launch, newPage, reload, until } from './lib/browser.mjs';
import { smallCamera } from './lib/devices.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { addInterface } from './lib/network.mjs';
import { isInCall } from './lib/panels.mjs';
import { pdfOf } from './lib/pdf.mjs';
import { byId, click, says } from './lib/steps.mjs';
import { fromMore, has, HOST, showsNumbers, showsSlide, startRecording, startSite, turn } from './lib/stories.mjs';

/** In the form that Moodle uses. */
const ROOM = 'optics-2-3[0]';
const TITLE = 'Optics & Wärme';
const STUDENT = 'Sam Öz';
const DECKS = { '/Lenses.pdf': 3, '/Mirrors.pdf': 1 };
const PYTHON = { ...process.env, PYTHONPATH: fileURLToPath(new URL('../../.run/browser/requirements', import.meta.url)) };

Object.assign(process.env, { PLENARY__WEBHOOKS__PRIVATE_NETWORKS: '127.0.0.0/8', PLENARY__WEBHOOKS__ALLOW_HTTP: 'true', PLENARY__STORAGE__ARCHIVE_SECONDS: '2' });
addInterface();

function succeeded(answer) {
  assert.equal(answer.returncode, 'SUCCESS', JSON.stringify(answer));
  return answer;
}

/** Neither client sends a body, so the test posts the slides to a URL that the client has signed. */
async function postXml(url, body) {
  const response = await fetch(url, { method: 'POST', headers: { 'content-type': 'text/xml' }, body });
  return succeeded(bbb.util.parseXml(await response.text()));
}

/** Joins by role, and sends slides after the creation. */
function bbbctl(url, secret) {
  const command = ['-m', 'bbbctl', `--server=${url}api`, `--secret=${secret}`, '--format=jsonline'];
  const run = async (...words) => (await promisify(execFile)('python3', [...command, ...words], { env: PYTHON })).stdout.trim();
  const list = async (...words) => (await run(...words)).split('\n').filter(Boolean).map((line) => JSON.parse(line));
  return {
    create: (parameters) => run('meeting', 'create', ROOM, TITLE, ...Object.entries(parameters).map((pair) => pair.join('='))),
    insert: async (slides) => postXml(await run('sign', 'insertDocument', `meetingID=${ROOM}`), slides),
    meetings: () => list('meeting', 'list'),
    link: (name, isHost) => run('meeting', 'join', ROOM, name, ...(isHost ? ['--mod'] : [])),
    // Its links have no `userID`, without which a platform can't credit anyone.
    attendance: [],
    end: () => run('meeting', 'end', ROOM),
    recordings: () => list('record', 'list', '--meeting', ROOM),
    publish: (id, isPublished) => run('record', isPublished ? 'publish' : 'unpublish', id),
    delete: (id) => run('record', 'delete', id),
  };
}

/** Joins by password, and sends slides with each creation. */
function bigbluebuttonJs(url, secret) {
  const { administration, monitoring, recording } = bbb.api(url, secret);
  const call = (signed) => bbb.http(signed).then(succeeded);
  return {
    create: (parameters, slides) => postXml(administration.create(TITLE, ROOM, { ...parameters, moderatorPW: 'teach', attendeePW: 'learn' }), slides),
    meetings: async () => (await call(monitoring.getMeetings())).meetings || [],
    link: (name, isHost) => administration.join(name, ROOM, isHost ? 'teach' : 'learn', { userID: isHost ? 'u1' : 'u2' }),
    attendance: [['u1', HOST, true], ['u2', STUDENT, true]],
    end: () => call(administration.end(ROOM, 'teach')),
    recordings: async () => (await call(recording.getRecordings({ meetingID: ROOM }))).recordings || [],
    publish: (id, isPublished) => call(recording.publishRecordings(id, isPublished)),
    delete: (id) => call(recording.deleteRecordings(id)),
  };
}

/** Serves the slides, and keeps all requests. */
async function startPlatform(t) {
  const requests = [];
  const server = createServer(async (request, response) => {
    const { pathname: path, searchParams: query } = new URL(request.url, 'http://platform');
    requests.push({ path, query, method: request.method, headers: request.headers, body: await text(request) });
    response.writeHead(path === '/Missing.pdf' ? 404 : 200).end(path in DECKS ? pdfOf(DECKS[path]) : '');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close());
  const at = (path) => requests.filter((request) => request.path === path);
  return { origin: `http://127.0.0.1:${server.address().port}`, at, received: (path) => until(`the platform gets ${path}`, () => at(path)[0]) };
}

/** The claims of a JWT that must be signed with the shared secret. */
function verified(token, bits, secret) {
  const [header, claims, signature] = token.split('.');
  const decode = (part) => JSON.parse(Buffer.from(part, 'base64url'));
  assert.equal(decode(header).alg, `HS${bits}`);
  assert.equal(signature, createHmac(`sha${bits}`, secret).update(`${header}.${claims}`).digest('base64url'));
  return decode(claims);
}

/** Returns the URL and the secret that an administrator copies into the platform. */
async function createSecret({ host: admin, look }) {
  for (const button of ['administration', 'admin-integrations', 'add-bigbluebutton']) await click(admin, button);
  await byId(admin, 'bigbluebutton-name').fill('Moodle');
  await byId(admin, 'bigbluebutton-application').fill('moodle');
  await byId(admin, 'bigbluebutton-product').selectOption('Moodle');
  await click(admin, 'save-bigbluebutton');
  await says(admin, 'bigbluebutton-keys', 'moodle');
  // The other cards get content too, for the inspection.
  await byId(admin, 'origin').fill('https://portal.school.example');
  await click(admin, 'add-origin');
  await says(admin, 'origins', 'https://portal.school.example');
  await click(admin, 'add-lti');
  await look(admin, 'integrations');
  return admin.evaluate(() => [document.querySelector('[data-testid=bigbluebutton-url]').textContent, document.querySelector('[data-testid=secret]').value]);
}

/** Two nodes get the same request simultaneously. Returns the meeting's internal id. */
async function create({ clients, platform: { origin } }) {
  const documents = [...Object.keys(DECKS), '/Missing.pdf'].map((path) => `<document url="${origin}${path}" filename="${path.slice(1)}"/>`);
  const slides = `<modules><module name="presentation">${documents.join('')}</module></modules>`;
  const parameters = {
    record: true,
    welcome: 'Welcome to <b>%%CONFNAME%%</b>!<br>Please read chapter 4.',
    webcamsOnlyForModerator: true,
    meta_endCallbackUrl: `${origin}/ended`,
    'meta_analytics-callback-url': `${origin}/analytics`,
    'meta_bbb-recording-ready-url': `${origin}/ready`,
  };
  await Promise.all([clients[0].create(parameters, slides), clients[1].create(parameters, slides)]);
  await clients[2].insert?.(slides);
  const meetings = await clients[2].meetings();
  assert.deepEqual(meetings.map(({ meetingID, running }) => [meetingID, running]), [[ROOM, false]]);
  return meetings[0].internalMeetingID;
}

async function enter({ visit }, client, name) {
  const page = await visit(await client.link(name, name === HOST));
  await click(page, 'join');
  await isInCall(page, name);
  return page;
}

async function showSlides({ platform, look }, teacher, student) {
  await showsSlide(student, 1);
  await says(student, 'slides-tile', 'Lenses');
  // The import is usually still running, and must continue without a second copy.
  await reload(teacher, HOST);
  await says(student, 'platform-welcome', `Welcome to ${TITLE}!`);
  await look(student, 'platform-welcome');
  for (const [notice, words] of [['platform-unsupported', "attendees' cameras only to hosts"], ['platform-failed', 'Missing.pdf']]) {
    await says(teacher, notice, words);
    await look(teacher, notice);
    await click(teacher, 'dismiss-platform');
  }
  await fromMore(teacher, 'slides');
  await showsNumbers(teacher, 'deck', Object.values(DECKS), 'data-ready');
  await click(teacher, 'close-slides');
  // Moodle's URLs stop working after two downloads.
  for (const path of Object.keys(DECKS)) assert.equal(platform.at(path).length, 1, path);
}

async function record(teacher, student) {
  await startRecording(teacher);
  await click(student, 'consent-agree');
  await turn(teacher, 'PageDown');
  await showsSlide(student, 2);
  await click(teacher, 'recording-indicator');
  await says(teacher, 'recording-dialog', 'Agreed (2)');
  assert.equal(await has(teacher, '[data-testid=stop-recording]'), false);
  const framesSent = () => teacher.evaluate(async () => Math.max(...[...(await window.plenary.pc.getStats()).values()].map(({ framesSent = 0 }) => framesSent)));
  const before = await framesSent();
  await until('there is video to record', async () => (await framesSent()) > before + 30);
}

async function checkCallbacks({ clients: [{ attendance }], platform, secret }, id) {
  const ended = await platform.received('/ended');
  assert.deepEqual([ended.method, ended.query.get('meetingID'), ended.query.get('recordingmarks')], ['GET', ROOM, 'true']);

  const analytics = await platform.received('/analytics');
  verified(analytics.headers.authorization.replace('Bearer ', ''), 512, secret);
  const report = JSON.parse(analytics.body);
  assert.deepEqual([report.meeting_id, report.internal_meeting_id], [ROOM, id]);
  assert.deepEqual(report.data.attendees.map((one) => [one.ext_user_id, one.name, one.duration > 0]).sort(), attendance);

  const ready = verified(new URLSearchParams((await platform.received('/ready')).body).get('signed_parameters'), 256, secret);
  assert.deepEqual([ready.meeting_id, ready.record_id], [ROOM, id]);
}

/** Each change restores the meeting into memory, so each step waits until it is archived again. */
async function manageRecording({ cluster, clients, visit }, id) {
  async function archived() {
    for (const { origin } of cluster.nodes) {
      await until('the meeting is archived', async () => /^plenary_meetings_archived\S* 1$/mu.test(await (await fetch(`${origin}/metrics`)).text()));
    }
  }
  async function listed(client, isPublished) {
    const recordings = await client.recordings();
    assert.deepEqual(recordings.map(({ recordID, published }) => [recordID, published]), [[id, isPublished]]);
    return [recordings[0].playback?.format].flat()[0]?.url;
  }
  async function plays(url) {
    const page = await visit(url);
    await byId(page, 'poster').waitFor();
    await click(page, 'start');
    await eventually('the recording plays', page, () => [...document.querySelectorAll('[data-testid=player] video')].some((video) => video.videoWidth > 0 && video.currentTime > 0));
    await page.context().close();
  }
  async function isRefused(url) {
    const page = await visit(url);
    await eventually('the link is refused', page, () => document.querySelector('h1')?.textContent === "This recording isn't available");
    await page.context().close();
  }

  const url = await listed(clients[0], true);
  await plays(url);
  await archived();
  await clients[1].publish(id, false);
  await listed(clients[0], false);
  await isRefused(url);
  await clients[2].publish(id, true);
  await listed(clients[0], true);
  await archived();
  await plays(await listed(clients[1], true));
  await clients[2].delete(id);
  assert.deepEqual(await clients[0].recordings(), []);
  await isRefused(url);
}

for (const [name, connect, browser, launchBrowser] of [['bbbctl', bbbctl, 'Chromium', launch], ['bigbluebutton-js', bigbluebuttonJs, 'Firefox', launchFirefox]]) {
  test(`${name} holds a class in ${browser}`, { timeout: 900_000 }, async (t) => {
    const site = { ...(await startSite(t, launchBrowser)), platform: await startPlatform(t) };
    const inspects = browser === 'Chromium';
    const problems = [];
    site.look = async (page, view) => void (inspects && problems.push(...(await inspect(page, view))));
    site.visit = async (url) => {
      const page = await newPage(site.browser, { reducedMotion: 'reduce' });
      site.pages.push(page);
      await smallCamera(page);
      await page.goto(url);
      return page;
    };
    const [url, secret] = await createSecret(site);
    const clients = site.cluster.nodes.map(({ origin }) => connect(origin + new URL(url).pathname, secret));
    Object.assign(site, { clients, secret });

    const id = await create(site);
    const student = await enter(site, clients[1], STUDENT);
    const teacher = await enter(site, connect(url, secret), HOST);
    await showSlides(site, teacher, student);
    const [{ running, participantCount, moderatorCount }] = await clients[0].meetings();
    assert.deepEqual([running, participantCount, moderatorCount], [true, 2, 1]);
    await record(teacher, student);

    await clients[2].end();
    for (const page of [teacher, student]) await eventually('the call has ended', page, () => window.plenary.debug().state === 'ended');
    assert.deepEqual(await clients[0].meetings(), []);
    await checkCallbacks(site, id);
    await manageRecording(site, id);
    // Firefox reports the connections of a page that it leaves as errors.
    assert.deepEqual([...problems, ...(inspects ? site.pages.flatMap(({ faults }) => faults) : [])], []);
  });
}
