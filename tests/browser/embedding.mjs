// The call inside a page of another site: the tutorial and its example, reloads, the loss of a node, and the refusals.
// Parents are on `localhost` and nodes on `127.0.0.1`, which are different sites.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { after, before, test } from 'node:test';

import playwright from 'playwright-core';

import { CHROMIUM, eventually, launch, leave, moves, newPage, receivesMedia, until } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { inspect } from './lib/inspect.mjs';
import { addInterface } from './lib/network.mjs';
import { runCommand, startCluster, startDev } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';

const REPOSITORY = new URL('../..', import.meta.url);
const TUTORIAL = readFileSync(new URL('docs/developers/tutorial.md', REPOSITORY), 'utf8');
const EXPIRED = 'Open the meeting again from the application';

addInterface();
let chromium, dev;
before(async () => {
  [chromium, dev] = await Promise.all([launch(['--test-third-party-cookie-phaseout']), startDev()]);
  dev.key = await until('the node prints its key', () => /API key: (\S+)/u.exec(dev.log())?.[1]);
  dev.admin = dev.hostUrl.split('#token=')[1];
});
after(async () => {
  await chromium?.close();
  await dev?.stop();
});

/** A shell in the repository, until the test ends. */
function terminal(t) {
  const shell = spawn('bash', { cwd: REPOSITORY, detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
  let output = '';
  shell.stdout.on('data', (data) => (output += data));
  t.after(() => process.kill(-shell.pid));
  return {
    type: (commands) => shell.stdin.write(`${commands}\n`),
    prints: (pattern) => until(`the terminal prints ${pattern}`, () => pattern.test(output)).catch(({ message }) => assert.fail(`${message}\n${output}`)),
  };
}

/** Serves a page until the test ends, and returns its URL. */
async function serve(t, html, { host = 'localhost', headers } = {}) {
  const server = createServer((_, response) => response.writeHead(200, { 'content-type': 'text/html', ...headers }).end(html));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => void server.close());
  return `http://${host}:${server.address().port}`;
}

const element = (link) => `<script type="module" src="${new URL(link).origin}/client/embed.js"></script><plenary-meeting src="${link}"></plenary-meeting>`;

async function newLink({ origin, key } = dev, more = {}) {
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Algebra' }, key);
  return post(origin, `/api/meeting/${id}/join-links`, { user_id: 'ada', name: 'Ada', role: 'host', ...more }, key);
}

/** In each document: records the element's events, counts the requests for devices, and keeps the camera small. */
function observe() {
  window.events = [];
  for (const type of ['joined', 'left', 'error']) document.addEventListener(type, ({ detail }) => window.events.push({ type, ...detail }), true);
  window.deviceRequests = 0;
  const devices = navigator.mediaDevices ?? {};
  const open = devices.getUserMedia?.bind(devices);
  devices.getUserMedia = (wanted) => {
    window.deviceRequests++;
    return open({ ...wanted, video: wanted.video && { width: 320, height: 180, frameRate: 15 } });
  };
}

async function open(t, url, browser = chromium) {
  const page = await newPage(browser, { reducedMotion: 'reduce' });
  if (browser === chromium) t.after(() => page.context().close());
  await page.addInitScript(observe);
  await page.goto(url);
  return page;
}

const frameOf = (page) => until('the page has a frame', () => page.frames().findLast((frame) => frame.url().includes('/m/')));
const shows = (page, words) => eventually(`the page shows "${words}"`, page, (words) => document.body?.innerText.includes(words), words);
const eventOf = (page, type) => until(`the event ${type}`, () => page.evaluate((type) => window.events.find((one) => one.type === type), type));
const lists = (page, names) => eventually(`the example lists ${names}`, page, (names) => `${document.querySelector('output').value.split(', ').sort()}` === names, names);
const offers = (frame, device, label) => frame.locator(`[data-testid=${device}][aria-label^="${label}"]`).waitFor();

async function join(page) {
  const frame = await frameOf(page);
  await page.bringToFront();
  await frame.getByTestId('meter').waitFor();
  await frame.getByTestId('join').press('Enter');
  await eventOf(page, 'joined');
  return frame;
}

/** Reloads the `page` or only its `frame`. Returns the frame once the same participant is back, without a click. */
async function reload(page, what) {
  const joined = await eventOf(page, 'joined');
  await page.evaluate(() => void (window.events = []));
  await (what === 'page' ? page.reload() : (await frameOf(page)).evaluate(() => void setTimeout(() => location.reload())));
  assert.deepEqual(await eventOf(page, 'joined'), joined);
  return frameOf(page);
}

/** In a frame: the kinds of storage that throw. */
function blockedStorage() {
  return ['localStorage', 'sessionStorage'].filter((name) => {
    try {
      return window[name].setItem('probe', '');
    } catch {
      return true;
    }
  });
}

async function photograph(page, name) {
  if (!process.env.SCREENSHOTS) return;
  for (const [width, height] of [[390, 844], [1280, 720]]) {
    await page.setViewportSize({ width, height });
    await page.frames().at(-1).evaluate(() => new Promise((resolve) => requestAnimationFrame(() => requestAnimationFrame(resolve))));
    await page.screenshot({ path: `${process.env.SCREENSHOTS}/embedding-${name}-${width}.png` });
  }
}

test("the tutorial's commands work", async (t) => {
  const [variables, create, link, webhook, start, forge, attendance, ...rest] = [...TUTORIAL.matchAll(/```sh\n(.*?)```/gsu)].map(([, block]) => block);
  assert.deepEqual(rest, []);
  const { type, prints } = terminal(t);
  type(variables.replace('http://127.0.0.1:4500', dev.origin).replace('key_…', dev.key).replace('…', dev.admin));
  type(create + link + webhook + start);
  await prints(/#link=\S+\nopen http/u);

  const [ada, bob] = await Promise.all([...TUTORIAL.matchAll(/<(http:\S+)>/gu)].map(([, url]) => open(t, url)));
  await (await frameOf(ada)).getByTestId('meter').waitFor();
  await photograph(ada, 'preview');
  const [ofAda, ofBob] = [await join(ada), await join(bob)];
  await lists(ada, 'Ada,Bob');
  await prints(/participant.joined Ada.*participant.joined Bob/su);
  await photograph(ada, 'call');
  assert.equal(await ofAda.getByTestId('copy-link').count(), 0);
  type(forge);
  await prints(/wrong signature/u);
  const headers = { 'webhook-id': '1', 'webhook-timestamp': Math.round(Date.now() / 1000), 'webhook-signature': `v1,${'A'.repeat(43)}=` };
  assert.equal((await fetch('http://127.0.0.1:3000/webhook', { method: 'POST', headers, body: '{}' })).status, 401);

  await offers(ofBob, 'mic', 'Mute');
  await bob.locator('#mute').click();
  await offers(ofBob, 'mic', 'Unmute');
  await bob.locator('#leave').click();
  assert.equal((await eventOf(bob, 'left')).reason, 'left');
  await lists(ada, 'Ada');
  await photograph(bob, 'left');

  type(attendance);
  for (const name of ['Ada', 'Bob']) await prints(new RegExp(`${name.toLowerCase()}","name":"${name}","attended_seconds":\\d`, 'u'));
  assert.equal((await eventOf(ada, 'left')).reason, 'meeting_ended');
  assert.match(await (await fetch('http://127.0.0.1:3000/attendance')).text(), /^Bob: \d+ s$/mu);

  const [recap] = await Promise.all([ada.context().waitForEvent('page'), ofAda.getByTestId('recap').click()]);
  await shows(recap, 'Attendance');
  assert.match(recap.url(), /\/recap$/u);
  assert.deepEqual([...ada.faults, ...bob.faults, ...(await inspect(recap, 'embedding-recap'))], []);
});

test('without third-party storage, Chromium and Firefox stay through reloads and the loss of their node', async (t) => {
  const blocking = { 'network.cookie.cookieBehavior': 1 };
  const [cluster, firefox] = await Promise.all([startCluster(3), launchFirefox(blocking)]);
  t.after(() => firefox.close().then(() => cluster.stop()));
  const [{ origin }, site] = [cluster.nodes[1], 'http://localhost:3001'];
  const admin = (await runCommand('token', 'user', '--user', 'root', '--type', 'admin', '--data-dir', cluster.data(1))).trim();
  const { key } = await post(origin, '/api/keys', { name: 'Courses', application: 'courses' }, admin);
  const { type, prints } = terminal(t);
  type(`URL=${origin} KEY=${key} PORT=3001 node docs/developers/example/server.mjs`);
  await prints(/open http/u);

  const openBoth = () => Promise.all([open(t, `${site}/ada`), open(t, `${site}/bob`, firefox)]);
  const refused = await openBoth();
  for (const page of refused) assert.equal((await eventOf(page, 'error')).code, 'ORIGIN_NOT_ALLOWED');
  await refused[0].getByText(`add the origin ${site} under Admin › Integrations`).waitFor();
  await photograph(refused[0], 'origin');
  await ask('PUT', origin, '/api/embedding', { body: { origins: [site] }, token: admin });

  const [pages, frames] = [await openBoth(), []];
  // Firefox exempts session storage from its blocking, so Bob keeps his devices.
  const blocked = [['localStorage', 'sessionStorage'], ['localStorage']];
  for (const [index, page] of pages.entries()) {
    assert.deepEqual(await (await join(page)).evaluate(blockedStorage), blocked[index]);
  }
  for (const page of pages) {
    await reload(page, 'frame');
    frames.push(await reload(page, 'page'));
  }
  assert.equal(await frames[0].evaluate(() => window.deviceRequests), 0);
  for (const device of ['mic', 'camera']) await frames[0].getByTestId(device).click();
  for (const frame of frames) await receivesMedia(frame, 'each user', 5);

  await moves(frames[0], 'Ada', () => moves(frames[1], 'Bob', () => cluster.kill(2)));

  for (const frame of frames) await receivesMedia(frame, 'each user', 5);
  for (const page of pages) {
    await lists(page, 'Ada,Bob');
    assert.deepEqual([await page.evaluate(() => window.events.map(({ type }) => type)), page.faults], [['joined'], []]);
  }
});

test('a frame on the same site keeps its devices through a reload, and uses no cookie or token of the browser', async (t) => {
  const page = await open(t, dev.hostUrl);
  await eventually('the browser is signed in', page, () => localStorage.getItem('plenary.prefs')?.includes('Host'));
  await page.goto('about:blank');
  await page.context().addCookies([{ name: 'probe', value: '1', url: dev.origin, sameSite: 'Strict' }]);
  const requests = [];
  page.on('requestfinished', (request) => request.url().includes('/api/') && requests.push(request.allHeaders()));
  await page.goto(await serve(t, element(dev.url), { host: '127.0.0.1' }));
  const frame = await join(page);
  assert.equal(await frame.evaluate(() => document.cookie), 'probe=1');
  assert.notEqual(requests.length, 0);
  assert.deepEqual((await Promise.all(requests)).filter(({ cookie, authorization }) => cookie || authorization?.includes(dev.admin)), []);
  page.removeAllListeners('requestfinished');

  await page.evaluate(() => document.querySelector('plenary-meeting').mute('camera'));
  await offers(frame, 'camera', 'Turn on');
  const reloaded = await reload(page, 'page');
  await offers(reloaded, 'mic', 'Mute');
  await offers(reloaded, 'camera', 'Turn on');

  // A command for a frame that has not loaded yet.
  await page.addInitScript(() => addEventListener('DOMContentLoaded', () => document.querySelector('plenary-meeting')?.leave()));
  await page.reload();
  assert.equal((await eventOf(page, 'left')).reason, 'left');
});

test('an element that is moved continues its call, and one that is removed leaves it', async (t) => {
  const { url } = await newLink();
  const links = `/api/meeting/${/meeting_\w+/u.exec(url)[0]}/join-links`;
  const other = await post(dev.origin, links, { user_id: 'bob', name: 'Bob', role: 'host' }, dev.key);
  const [ada, bob] = [await open(t, await serve(t, element(url))), await open(t, await serve(t, element(other.url)))];
  for (const page of [ada, bob]) await join(page);
  await bob.evaluate(() => document.querySelector('plenary-meeting').addEventListener('participants', ({ detail }) => (window.count = detail.count)));

  await ada.evaluate(() => {
    window.events = [];
    document.body.append(document.querySelector('plenary-meeting'));
  });
  await eventOf(ada, 'joined');
  assert.notEqual(await bob.evaluate(() => window.count), 1);

  await ada.evaluate(() => document.querySelector('plenary-meeting').remove());
  // The node itself would keep her place for 30 seconds.
  await bob.waitForFunction(() => window.count === 1, undefined, { timeout: 20_000, polling: 100 });
  await eventually('the hidden frame is gone', ada, () => document.querySelector('iframe') === null);
});

test('a tab keeps the user of its link, until the key is revoked', async (t) => {
  const { id, key } = await post(dev.origin, '/api/keys', { name: 'Courses', application: 'courses' }, dev.admin);
  const { url } = await newLink({ ...dev, key }, { return_url: 'http://localhost/course' });
  const page = await open(t, url);
  await page.getByTestId('join').click();
  await page.getByTestId('call').waitFor();
  assert.equal(new URL(page.url()).hash, '');
  await page.reload();
  await leave(page);
  assert.equal(await page.getByTestId('return').getAttribute('href'), 'http://localhost/course');
  assert.equal(await page.locator('a[href="/"]').count(), 0);
  await page.goto(`${page.url()}/recordings`);
  await shows(page, 'No recordings');

  await ask('DELETE', dev.origin, `/api/keys/${id}`, { token: dev.admin });
  await page.goto(url.split('#')[0]);
  await shows(page, EXPIRED);
  assert.deepEqual(await inspect(page, 'embedding-expired'), []);
  await page.goto(await serve(t, element(url)));
  assert.equal((await eventOf(page, 'error')).code, 'LINK_EXPIRED');
  await shows(await frameOf(page), EXPIRED);
});

test('a parent that withholds the devices is told the fix', async (t) => {
  const { url } = await newLink();
  // The fake permission prompt of the other tests ignores the policy.
  const strict = await playwright.chromium.launch({ executablePath: CHROMIUM, args: ['--no-sandbox', '--use-fake-device-for-media-stream', '--host-resolver-rules=MAP school.test 127.0.0.1'] });
  t.after(() => strict.close());
  const page = await open(t, 'about:blank', strict);
  await page.context().grantPermissions(['camera', 'microphone']);
  await page.goto(await serve(t, element(url), { headers: { 'permissions-policy': 'camera=(self)' } }));
  await (await frameOf(page)).getByTestId('meter').waitFor();
  assert.equal((await eventOf(page, 'error')).code, 'PERMISSION_MISSING');
  await page.getByText(`camera=(self "${dev.origin}")`).waitFor();
  await shows(await frameOf(page), 'allow="camera; microphone"');
  await photograph(page, 'permission');

  await page.goto(await serve(t, `<iframe src="${url}"></iframe>`));
  await shows(await frameOf(page), 'allow="camera; microphone"');

  await page.goto(await serve(t, element(url), { host: 'school.test' }));
  assert.equal((await eventOf(page, 'error')).code, 'INSECURE_PAGE');
  await page.getByText('Serve this page over HTTPS').waitFor();
});

test('an allowed origin can frame the call, but neither portal nor administration', async (t) => {
  const pages = ['/', '/admin', '/admin/integrations', '/account', '/login', '/schedule'].map((path) => dev.origin + path);
  const refused = [...pages, ...['details', 'edit', 'recap', 'recordings'].map((name) => `${dev.url}/${name}`)];
  const page = await open(t, await serve(t, [dev.url, ...refused].map((url) => `<iframe src="${url}"></iframe>`).join('')));
  const loaded = await Promise.all(page.mainFrame().childFrames().map((frame) => frame.evaluate(() => location.href)));
  assert.deepEqual(loaded.sort(), [...refused.map(() => 'chrome-error://chromewebdata/'), dev.url]);
});
