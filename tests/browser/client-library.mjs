// Runs the examples of docs/developers/client-library.md, as an application on another origin than the nodes.
import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join as path } from 'node:path';
import { createInterface } from 'node:readline';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';

import { eventually, launch, newPage } from './lib/browser.mjs';
import { startNode } from './lib/process.mjs';

const run = promisify(execFile);

let examples;
let server;
let node;
let browser;
before(async () => {
  const text = await readFile(new URL('../../docs/developers/client-library.md', import.meta.url), 'utf8');
  examples = new Map([...text.matchAll(/```(?:html|js|sh)\n(?:<!--|\/\/|#) (\S+).*\n([^`]*)```/gu)].map(([, name, code]) => [name, code]));
  server = createServer(({ url }, response) => {
    const page = examples.get(url.slice(1));
    response.writeHead(page === undefined ? 404 : 200, { 'content-type': 'text/html' }).end(page && adapted(page));
  });
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  [node, browser] = await Promise.all([startNode('', { PLENARY__HTTP__ORIGINS: origin() }), launch()]);
});
after(async () => {
  await browser?.close();
  await node?.stop();
  server?.close();
  server?.closeAllConnections();
});

const origin = () => `http://127.0.0.1:${server.address().port}`;
const adapted = (code) => code.replaceAll('https://meet.example.org/m/MEETING_ID', node.url).replaceAll('https://meet.example.org', node.origin);

async function open(name) {
  const page = await newPage(browser);
  // Audio elements that are not in the page.
  await page.addInitScript(() => {
    window.players = [];
    window.Audio = class extends window.Audio {
      constructor() {
        super();
        window.players.push(this);
      }
    };
  });
  await page.goto(`${origin()}/${name}`);
  return page;
}

/** Whether a page shows frames of as many participants, and plays audio. Runs in the page. */
const showsOthers = (count) => {
  const videos = [...document.querySelectorAll('video')];
  return videos.length === count && videos.every((video) => video.videoWidth > 0 && !video.paused) && window.players.some(({ paused, muted }) => !paused && !muted);
};

test('two pages call each other', async () => {
  const pages = [await open('call.html'), await open('call.html')];
  for (const page of pages) await page.locator('#join').click();
  for (const page of pages) await eventually('the other one is visible and audible', page, showsOthers, 1);
  await pages[0].context().close();
  await eventually('the video of who has left is gone', pages[1], () => document.querySelector('video') === null);
  assert.deepEqual(pages.flatMap(({ faults }) => faults), []);
  await pages[1].context().close();
});

test('the audience sees a published drawing, and knows how good it is', async () => {
  const [publisher, viewer] = [await open('publish.html'), await open('watch.html')];
  await eventually('the drawing is visible', viewer, () => {
    const video = document.getElementById('video');
    if (video.videoWidth === 0) return false;
    const canvas = new OffscreenCanvas(1, 1).getContext('2d');
    canvas.drawImage(video, 0, 0, 1, 1);
    const [red, green, blue] = canvas.getImageData(0, 0, 1, 1).data;
    return red > 180 && green < 60 && blue < 60;
  });
  await eventually('there are statistics of it', viewer, () => {
    const { received } = JSON.parse(document.getElementById('statistics').textContent || '{"received":[]}');
    return received.some(({ source, participant, bitrate, width }) => source === 'camera' && participant.startsWith('participant_') && bitrate > 0 && width > 0);
  });
  assert.deepEqual([...publisher.faults, ...viewer.faults], []);
  await Promise.all([publisher.context().close(), viewer.context().close()]);
});

/** Installs the package as the guide says, and then again as a later build does: without the node or npm's cache. */
async function install(folder) {
  const env = { ...process.env, npm_config_audit: 'false', npm_config_fund: 'false', npm_config_update_notifier: 'false', no_proxy: '127.0.0.1' };
  const shell = (script, cache) => run('sh', ['-ec', script], { cwd: folder, env: { ...env, npm_config_cache: path(folder, cache) } });
  await writeFile(path(folder, 'package.json'), '{}');
  await shell(adapted(examples.get('install.sh')), 'cache');
  await shell('npm ci --offline', 'empty-cache');
  const { packages } = JSON.parse(await readFile(path(folder, 'package-lock.json'), 'utf8'));
  const { resolved, version } = packages['node_modules/@plenary/client'];
  assert.equal(resolved, `file:vendor/plenary-client-${version}.tgz`);
}

test('a camera that the system mutes is published as muted, but a canvas that stands still is not', async () => {
  for (const isDevice of [false, true]) {
    const page = await open('call.html');
    await page.evaluate(async ({ origin, url, isDevice }) => {
      const { Meeting } = await import(`${origin}/client/plenary.js`);
      const stream = isDevice ? await navigator.mediaDevices.getUserMedia({ video: true }) : document.createElement('canvas').getContext('2d').canvas.captureStream();
      const meeting = (window.meeting = new Meeting(url));
      meeting.on('published', (all) => (window.muted = all.filter(({ muted }) => muted).map(({ source }) => source)));
      const tracks = [await meeting.publish('camera', stream.getVideoTracks()[0]), await meeting.publish('microphone')];
      await meeting.join({ name: 'Ada' });
      for (const track of tracks) Object.defineProperty(track, 'muted', { value: true }).dispatchEvent(new Event('mute'));
    }, { origin: node.origin, url: node.url, isDevice });
    // The microphone is muted last.
    await eventually('the microphone is muted', page, () => window.muted?.includes('microphone'));
    assert.deepEqual([await page.evaluate(() => window.muted.includes('camera')), page.faults], [isDevice, []]);
    await page.evaluate(() => window.meeting.leave());
    await page.context().close();
  }
});

test('a bot in Node.js answers with the package that the node serves', async (t) => {
  const folder = await mkdtemp(path(tmpdir(), `plenary-${process.pid}-bot-`));
  t.after(() => rm(folder, { recursive: true, force: true }));
  await install(folder);
  await writeFile(path(folder, 'bot.mjs'), examples.get('bot.mjs'));
  const bot = spawn('node', ['bot.mjs', node.url], { cwd: folder, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => bot.kill());
  const ended = once(bot, 'exit');
  const output = createInterface({ input: bot.stdout })[Symbol.asyncIterator]();

  // Someone else writes, with the module itself.
  const person = await open('call.html');
  const answer = await person.evaluate(async ([library, link]) => {
    const { Meeting } = await import(library);
    const meeting = new Meeting(link, { media: false });
    const answered = new Promise((resolve) => meeting.on('message', ({ participant_name: name, message }) => message === 'pong' && resolve(name)));
    const there = new Promise((resolve) => meeting.on('arrived', ({ name }) => name === 'Ping bot' && resolve()));
    await meeting.join({ name: 'Ada' });
    await there;
    await meeting.rest('POST', 'chat', { message: 'ping' });
    const name = await answered;
    await meeting.leave();
    return name;
  }, [`${node.origin}/client/plenary.js`, node.url]);
  assert.equal(answer, 'Ping bot');

  await writeFile(path(folder, 'poll.mjs'), examples.get('poll.mjs'));
  const host = { ...process.env, TOKEN: node.token };
  const pollBot = spawn('node', ['poll.mjs', node.url], { cwd: folder, env: host, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => pollBot.kill());
  assert.equal((await createInterface({ input: pollBot.stdout })[Symbol.asyncIterator]().next()).value, 'Which day? [ 0, 0 ]');
  // It has the same token, and would be replaced.
  pollBot.kill();

  await writeFile(path(folder, 'clock.mjs'), examples.get('clock.mjs'));
  const clock = spawn('node', ['clock.mjs', node.url], { cwd: folder, env: host, stdio: 'inherit' });
  t.after(() => clock.kill());
  const drawn = await person.evaluate(async ([library, link]) => {
    const { Meeting, Whiteboards } = await import(library);
    const meeting = new Meeting(link, { media: false });
    const whiteboards = new Whiteboards(meeting);
    const shown = new Promise((resolve) => whiteboards.on('changed', () => whiteboards.shown && resolve(whiteboards.shown)));
    await meeting.join({ name: 'Bob' });
    const { id, name } = await shown;
    const board = whiteboards.open(id);
    const { text } = await new Promise((resolve) => board.on('elements', ([element]) => resolve(element)));
    board.close();
    await meeting.leave();
    return [name, text];
  }, [`${node.origin}/client/plenary.js`, node.url]);
  assert.match(drawn.join(' '), /^Time \d/u);
  // It has the same token, too.
  clock.kill();

  await writeFile(path(folder, 'rooms.mjs'), examples.get('rooms.mjs'));
  const moderator = spawn('node', ['rooms.mjs', node.url], { cwd: folder, env: host, stdio: ['ignore', 'pipe', 'inherit'] });
  t.after(() => moderator.kill());
  // Chance decides which of the rooms it is.
  const isInRoom = (line) => /^(Ideas|Risks) \[ 'Ping bot' \]$/u.test(line);
  for await (const line of createInterface({ input: moderator.stdout })) if (isInRoom(line)) break;
  assert.equal(moderator.exitCode, null);
  moderator.kill();

  await node.end();
  assert.equal((await output.next()).value, 'meeting_ended');
  assert.deepEqual(await ended, [0, null]);
  await person.context().close();
});
