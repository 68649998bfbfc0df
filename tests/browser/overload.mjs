// A large meeting, a busy server and a full one, in Chromium on a phone and in Firefox on a desktop.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { after, before, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { eventually, hasShown, join, launch, newPage, receivesMedia, receivesVideos, reload, until, visit } from './lib/browser.mjs';
import { crowd } from './lib/crowd.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { addInterface } from './lib/network.mjs';
import { isInCall, pressShortcut, showsMessages } from './lib/panels.mjs';
import { startNode } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';
import { openSocket } from './lib/signalling.mjs';
import { byId, click, says } from './lib/steps.mjs';

/** Without access to devices, Firefox has no candidates on loopback. */
const ADDRESS = '10.98.0.1';
const STUDENTS = 120;
const BUSY = 'The server is busy';
const PHONE = { viewport: { width: 390, height: 844 }, isPhone: true };
/** The highest limit, so that a busy machine does not make the node full. */
const LOAD_LIMIT = { PLENARY__MEDIA__SOFT_LIMIT: '100', PLENARY__MEDIA__HARD_LIMIT: '100' };

addInterface(`${ADDRESS}/24`);
let chromium, firefox;
before(async () => ([chromium, firefox] = await Promise.all([launch(), launchFirefox()])));
after(() => Promise.all([chromium?.close(), firefox?.close()]));

/** Starts a node with these media settings. `open` opens its meeting in both browsers, and `each` runs a step in both. */
async function start(t, media, environment) {
  const node = await startNode(`[media]\nlisten = ["127.0.0.1:0", "${ADDRESS}:0"]\nworkers = 1\n${media}`, environment);
  const pages = [];
  t.after(async () => {
    await Promise.all(pages.map((page) => page.context().close()));
    await node.stop();
    assert.deepEqual(pages.flatMap((page) => page.faults), []);
  });
  const open = async () => pages.push(...(await Promise.all([visit(chromium, node.url, { ...PHONE, devices: false }), visit(firefox, node.url, { devices: false })])));
  const each = (step) => Promise.all(pages.map((page, index) => step(page, ['Ada', 'Fox'][index])));
  return { node: { ...node, meeting: node.url.split('/').at(-1) }, pages, open, each };
}

/** Joins without media. Returns a function that sends a request. */
async function joinSignalling({ origin, meeting }, name) {
  const user = await post(origin, '/api/auth/guest', { name });
  const { access_token: token } = await post(origin, `/api/meeting/${meeting}/join`, {}, user.token);
  const socket = await openSocket(origin);
  let id = 0;
  const send = (request) => socket.send(JSON.stringify({ v: 1, id: (id += 1), ...request }));
  send({ type: 'join', meeting, token });
  assert.equal(JSON.parse((await once(socket, 'message'))[0].data).type, 'joined');
  return send;
}

/** In another meeting, seven people receive each other's videos, with more than 6 Mbit/s in total, until `stdin` ends. */
async function startLoad(t, { origin, token }) {
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Load', meeting_type: 'instant', guests_allowed: true }, token);
  await post(origin, `/api/meeting/${id}/start`, {}, token);
  const load = spawn(process.env.CROWD_BIN, ['--meeting', id, ...[...'abcdefg'].map((name) => `${name}=${origin}`)], { stdio: ['pipe', 'ignore', 'inherit'] });
  t.after(() => load.kill());
  return load;
}

/** In the page: publishes a noisy picture by WHIP, which has no signalling that could limit it. */
async function publishNoise({ meeting, sendEncodings }) {
  const canvas = Object.assign(document.createElement('canvas'), { width: 640, height: 360 });
  const sheet = canvas.getContext('2d');
  setInterval(() => {
    for (let count = 0; count < 60; count++) {
      sheet.fillStyle = `hsl(${Math.random() * 360} 80% 50%)`;
      sheet.fillRect(Math.random() * 640, Math.random() * 360, 30, 30);
    }
  }, 66);
  const pc = (window.pc = new RTCPeerConnection());
  pc.addTransceiver(canvas.captureStream().getVideoTracks()[0], { direction: 'sendonly', sendEncodings });
  await pc.setLocalDescription();
  const response = await fetch(`/whip/${meeting}?name=Noise`, { method: 'POST', headers: { 'content-type': 'application/sdp' }, body: pc.localDescription.sdp });
  await pc.setRemoteDescription({ type: 'answer', sdp: await response.text() });
}

/** Waits for two seconds in which the page's bitrate in kbit/s meets a condition. */
function sends(page, what, condition) {
  const sent = () => page.evaluate(async () => [...(await window.pc.getStats()).values()].reduce((sum, one) => sum + (one.type === 'outbound-rtp' ? one.bytesSent : 0), 0));
  return until(what, async () => {
    const [before, began] = [await sent(), performance.now()];
    await sleep(2_000);
    return condition((8 * ((await sent()) - before)) / (performance.now() - began));
  });
}

const counts = (page, count) => byId(page, 'people', `[data-count="${count}"]`).waitFor();
const lists = (page, count) => byId(page, 'people-list', ` [aria-setsize="${count}"]`).waitFor();
const showsPaused = (page, expected) =>
  eventually(`videos are ${expected ? '' : 'not '}paused for a busy server`, page, (expected) => {
    return [...document.querySelectorAll('[data-testid=tile]')].some(({ textContent }) => textContent.includes('busy')) === expected;
  }, expected);

test('a page with a part of the roster counts, hears from and finds everyone', { timeout: 180_000 }, async (t) => {
  const { node, open, each } = await start(t, '');
  await ask('PATCH', node.origin, `/api/meeting/${node.meeting}`, { body: { max_participants: 200 }, token: node.token });
  for (let number = 1; number <= STUDENTS; number++) await joinSignalling(node, `Student ${number}`);
  await open();
  await each(join);
  await each((page) => counts(page, STUDENTS + 2));
  const zoe = await joinSignalling(node, 'Zoe');
  await each((page) => counts(page, STUDENTS + 3));
  zoe({ type: 'rest', method: 'POST', path: 'chat', body: { message: 'Sorry I am late' } });
  zoe({ type: 'hand', raised: true });
  const showsZoe = async (page, name) => {
    await pressShortcut(page, 'c');
    await showsMessages(page, name, ['Sorry I am late']);
    await click(page, 'close-panel');
    await click(page, 'people');
    await says(page, 'hands', 'Zoe');
    // The first 100, and oneself.
    await lists(page, 101);
  };

  await each(async (page, name) => {
    await showsZoe(page, name);
    await byId(page, 'search-people').fill(`Student ${STUDENTS}`);
    await says(page, 'people-list', `Student ${STUDENTS}`);

    await reload(page, name);
  });
  await each(async (page, name) => {
    await counts(page, STUDENTS + 3);
    await showsZoe(page, name);
    await page.evaluate(() => document.querySelector('[data-testid=people-list]').scrollIntoView(false));
    await lists(page, STUDENTS + 3);
  });
});

test('a busy server says so, keeps the sound, and brings the videos back', { timeout: 180_000 }, async (t) => {
  const { node, open, each } = await start(t, 'bandwidth_mbps = 3', LOAD_LIMIT);
  const { origin } = node;
  const others = await crowd(node.meeting, { red: origin, green: origin, blue: origin, yellow: origin, cyan: origin });
  others.talk(['red']);
  await open();
  await each(join);
  await each((page, name) => receivesVideos(page, name, 5));

  const load = await startLoad(t, node);
  await each(async (page, name) => {
    await hasShown(page, 'notices', BUSY);
    await showsPaused(page, true);
    // About as long as it takes to report a weak connection.
    await receivesMedia(page, name, 360);
    await receivesMedia(page, name);
  });

  load.stdin.end();
  await each(async (page, name) => {
    await showsPaused(page, false);
    await receivesVideos(page, name, 5);
    await eventually('the notice is gone', page, (words) => !document.body.textContent.includes(words), BUSY);
    assert.doesNotMatch(await page.evaluate(() => JSON.stringify(window.shownNotices)), /weak/u);
  });
  await others.close();
});

const ENCODINGS = { 'single-layer': [{}], simulcast: [{ rid: 'l', scaleResolutionDownBy: 2 }, { rid: 'h', scaleResolutionDownBy: 1 }] };
for (const [kind, sendEncodings] of Object.entries(ENCODINGS)) {
  test(`${kind} publishers send less while the server is busy, and more afterwards`, { timeout: 240_000 }, async (t) => {
    const { node, pages, each } = await start(t, 'bandwidth_mbps = 3', LOAD_LIMIT);
    pages.push(await newPage(chromium), await newPage(firefox));
    await each(async (page) => {
      await page.goto(`${node.origin}/livez`);
      await page.evaluate(publishNoise, { meeting: node.meeting, sendEncodings });
    });
    await each((page, name) => sends(page, `${name} sends much`, (kbps) => kbps > 400));
    const load = await startLoad(t, node);
    await each((page, name) => sends(page, `${name} sends little`, (kbps) => kbps < 200));
    load.stdin.end();
    await each((page, name) => sends(page, `${name} sends much again`, (kbps) => kbps > 400));
  });
}

test('people wait for a full server, can cancel, and get in when there is room', { timeout: 180_000 }, async (t) => {
  const { node, pages, open, each } = await start(t, 'sessions_per_worker = 3', LOAD_LIMIT);
  const others = await crowd(node.meeting, { red: node.origin });
  const leaving = await crowd(node.meeting, { green: node.origin, blue: node.origin });
  others.talk(['red']);
  await open();
  await each(async (page, name) => {
    await byId(page, 'name').fill(name);
    await click(page, 'join');
    await says(page, 'queued', BUSY);
    await click(page, 'stop-waiting');
    await eventually(`${name} no longer waits`, page, () => document.querySelector('[data-testid=queued], [data-testid=error]') === null);
    await click(page, 'join');
    await says(page, 'queued', BUSY);
  });
  assert.deepEqual(await inspect(pages[0], 'queued'), []);

  await leaving.close();
  await each(async (page, name) => {
    await isInCall(page, name);
    await receivesMedia(page, name);
    await counts(page, 3);
  });
  await others.close();
});
