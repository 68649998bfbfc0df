// Other people's players and caches: a stream's playlist must work in them from its start to its last second.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { createServer, get } from 'node:http';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

import { eventually, join, newPage, signedIn, until, visit } from './lib/browser.mjs';
import { followPlaylist } from './lib/playlists.mjs';
import { folder } from './lib/process.mjs';
import { ask } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId } from './lib/steps.mjs';
import { createMeeting, ffmpeg, listen, plays, startCache, STREAMING } from './lib/streams.mjs';

const HLS_JS = fileURLToPath(new URL('../../api/web/node_modules/hls.js/dist/hls.min.js', import.meta.url));
const SMALL = { width: 400, height: 300 };
/** What hls.js reports while it waits for a takeover. */
const STALLS = ['bufferStalledError', 'bufferSeekOverHole', 'bufferNudgeOnStall'];
/** How long before the stop the camera turns green. */
const LAST_WORDS_MS = 700;

Object.assign(process.env, STREAMING);
const shared = useCluster(3);

/** In the page: a red camera, which `window.colour` changes, and a silent microphone. */
function plainDevices() {
  const sheet = Object.assign(document.createElement('canvas'), { width: 320, height: 180 }).getContext('2d');
  setInterval(() => Object.assign(sheet, { fillStyle: window.colour ?? 'red' }).fillRect(0, 0, 320, 180), 100);
  navigator.mediaDevices.getUserMedia = async ({ video, audio }) =>
    new MediaStream([...(video ? sheet.canvas.captureStream().getTracks() : []), ...(audio ? new AudioContext().createMediaStreamDestination().stream.getTracks() : [])]);
}

/** In the page: sets `window.sawGreen` once the video shows it. */
function lookForGreen() {
  const sheet = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true });
  setInterval(() => {
    sheet.drawImage(document.querySelector('video'), 0, 0, 1, 1);
    window.sawGreen ||= sheet.getImageData(0, 0, 1, 1).data[1] > 200;
  }, 100);
}

/** Ada is in a new meeting, and has agreed to be streamed whenever `start` returns. */
async function openMeeting(t) {
  const { cluster, browser } = shared;
  const { id, token } = await createMeeting(cluster);
  const { origin } = cluster.nodes[0];
  const request = (method, path) => ask(method, origin, `/api/meeting/${id}/${path}`, { token, body: method === 'POST' ? {} : undefined });
  const prepare = (page) => Promise.all([signedIn(token)(page), page.addInitScript(plainDevices)]);
  const ada = await join(await visit(browser, `${origin}/m/${id}`, { prepare }), 'Ada');
  t.after(() => ada.context().close());
  // Drawing the call would take CPU time from the encoder.
  await ada.evaluate(() => void (document.body.hidden = true));
  const liveStream = (what, isExpected = () => true) =>
    until(what, async () => {
      const { stream } = await request('GET', 'stream');
      return stream.status === 'live' && isExpected(stream) && stream;
    });
  const stopAfterLastWords = async () => {
    await ada.evaluate((ms) => new Promise((resolve) => ((window.colour = 'lime'), setTimeout(resolve, ms))), LAST_WORDS_MS);
    await request('POST', 'stream/stop');
  };
  return { request, liveStream, stopAfterLastWords };
}

test('the watch page plays to the end behind a CDN that overrides cache times, also as on an iPhone', { timeout: 240_000 }, async (t) => {
  const { request, stopAfterLastWords } = await openMeeting(t);
  // Playwright's routing would turn the browser's cache off.
  const cdn = createServer(({ url }, response) => {
    const forward = (answer) => answer.pipe(response.writeHead(answer.statusCode, { ...answer.headers, 'cache-control': 'max-age=14400' }));
    get(`${shared.cluster.nodes[1].origin}${url}`, forward).on('error', () => response.destroy());
  });
  await request('PUT', 'stream/link');
  const link = `http://${await listen(t, cdn)}${new URL((await request('GET', 'stream')).link.watch_url).pathname}`;
  const pages = await Promise.all([1, 2].map(() => newPage(shared.browser, { viewport: SMALL })));
  await pages[1].addInitScript(() => {
    window.ManagedMediaSource = MediaSource;
    delete window.MediaSource;
  });
  for (const page of pages) {
    await page.goto(link);
    await byId(page, 'watch', '[data-state=waiting]').waitFor();
    await page.evaluate(lookForGreen);
  }
  await request('POST', 'stream/start');
  for (const page of pages) assert.match(await plays(page), /^blob:/u, 'hls.js plays it');
  await stopAfterLastWords();
  for (const page of pages) {
    await byId(page, 'watch', '[data-state=ended]').waitFor();
    assert.ok(await page.evaluate(() => window.sawGreen), 'the last second was shown');
    assert.deepEqual(page.faults, []);
    await page.context().close();
  }
});

test('hls.js and ffmpeg play a stream behind nginx through two takeovers to its last second', { timeout: 400_000 }, async (t) => {
  const { cluster, browser } = shared;
  const { nodes } = cluster;
  const cache = await startCache(nodes);
  t.after(cache.stop);
  const { request, liveStream, stopAfterLastWords } = await openMeeting(t);
  const index = (await request('POST', 'stream/start')).link.playlist_url;
  let { node: encoder } = await liveStream('the stream is live');
  const playlist = new URL((await (await fetch(index)).text()).trim().split('\n').at(-1), index);

  let killed;
  const file = `${await folder('player')}/played.ts`;
  const player = promisify(execFile)('ffmpeg', ['-v', 'warning', '-nostdin', '-xerror', '-i', index, '-map', '0:p:1', '-c', 'copy', file]);
  t.after(() => void player.child.kill('SIGKILL'));
  const readers = Promise.all([player, followPlaylist(playlist), ...nodes.map(({ number, origin }) => followPlaylist(origin + playlist.pathname, () => killed === number))]);
  // A failure is reported where the readers are awaited.
  readers.catch(() => undefined);
  const page = await newPage(browser, { viewport: SMALL });
  await page.goto(`http://${await listen(t, createServer((_, response) => response.setHeader('content-type', 'text/html').end('<video muted autoplay></video>')))}`);
  await page.addScriptTag({ path: HLS_JS });
  await page.evaluate((url) => {
    const hls = new window.Hls();
    Object.assign(window, { errors: [], shown: [] });
    hls.on(window.Hls.Events.ERROR, (_, { details, fatal }) => window.errors.push(fatal ? `fatal ${details}` : details));
    hls.on(window.Hls.Events.FRAG_CHANGED, (_, { frag }) => window.shown.push(frag.cc));
    const video = document.querySelector('video');
    // A failed wait prints this.
    const debug = () => ({
      errors: window.errors,
      time: video.currentTime,
      duration: video.duration,
      buffered: Array.from(video.buffered, (_, index) => [video.buffered.start(index), video.buffered.end(index)]),
      playlist: hls.latestLevelDetails?.m3u8.split('\n'),
    });
    window.plenary = { debug };
    hls.loadSource(url);
    hls.attachMedia(video);
  }, index);
  await page.evaluate(lookForGreen);
  await plays(page);

  const ids = await Promise.all(nodes.map(({ number }) => cluster.id(number)));
  const showsEncoders = (count) => eventually(`hls.js has shown ${count} encoders`, page, (expected) => new Set(window.shown).size === expected, count);
  killed = nodes[ids.indexOf(encoder)].number;
  await cluster.kill(killed);
  await showsEncoders(2);
  await cluster.start(killed);
  await cluster.untilReady(killed);
  killed = undefined;
  ({ node: encoder } = await liveStream('another node encodes', ({ node }) => node !== encoder));
  await cluster.drain(nodes[ids.indexOf(encoder)].number);
  await showsEncoders(3);
  await stopAfterLastWords();
  await request('POST', 'stream/start');

  await eventually('hls.js reaches the end', page, () => document.querySelector('video').ended);
  const { errors, sawGreen } = await page.evaluate(() => ({ errors: window.errors, sawGreen: window.sawGreen }));
  assert.deepEqual({ errors: errors.filter((error) => !STALLS.includes(error)), sawGreen }, { errors: [], sawGreen: true });
  const [{ stderr }, segments] = await readers;
  assert.equal(stderr, '');
  assert.equal(segments.at(-1).discontinuity - segments[0].discontinuity, 2);

  const ended = await (await fetch(playlist)).text();
  await liveStream('the next stream is live');
  assert.equal(await (await fetch(playlist)).text(), ended);
  assert.ok(!(await (await fetch(index)).text()).includes(playlist.pathname.split('/').at(-1)), 'the index names the next stream');
  await request('DELETE', 'stream/link');
  await until('the ended playlist is gone', async () => (await fetch(playlist)).status === 404);
  await request('POST', 'stream/stop');
  const greens = await ffmpeg('-i', file, '-an', '-vf', 'scale=1:1,format=gbrp,extractplanes=g', '-fps_mode', 'passthrough', '-f', 'rawvideo', '-');
  assert.ok(greens.some((green) => green > 200), 'ffmpeg has got the last second');
});
