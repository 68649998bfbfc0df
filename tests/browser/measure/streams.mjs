// Measures a live stream behind a cache: its delay, lip sync, CPU time and memory, and the requests that reach the node.
// A camera flashes and beeps by the clock. The delay ends at a watch page, and lip sync is read from the segments.
import { writeFile } from 'node:fs/promises';
import { Agent, get } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';

import { join, launch, newPage, signedIn, visit } from '../lib/browser.mjs';
import { median, sizeSetting, sum } from '../lib/numbers.mjs';
import { folder, startCluster } from '../lib/process.mjs';
import { post } from '../lib/rest.mjs';
import { CACHE, createMeeting, ffmpeg, plays, processes, startCache } from '../lib/streams.mjs';

const { values } = parseArgs({ options: { seconds: { type: 'string', default: '600' }, help: { type: 'boolean', short: 'h' } } });
const seconds = Number(values.seconds);
if (values.help || !(seconds >= 60)) {
  console.log('options: --binary FILE, --seconds N (at least 60; default: 600). CAMERA=640x360 replaces the camera of 1280x720.');
  process.exit(values.help ? 0 : 2);
}
const ROUNDS = Math.max(4, Math.round(seconds / 60));
const ROUND_MS = (seconds * 1000) / ROUNDS;
/** The simulated viewers, by round. */
const AUDIENCES = { 2: 10, 3: 1000 };
/** The time over which they arrive, which also spreads their requests over each second. */
const ARRIVAL_MS = 3000;
/** Flashes cycle through colours, with a bit for each channel, so that a delay of several periods is recognised. */
const FLASHES = { periodMs: 3000, colours: ['111', '110', '011', '010', '101', '100'] };

/** In the page: a camera that pans across a fine texture, whose centre flashes while the microphone beeps. */
function flashingDevices({ periodMs, colours, width, height }) {
  const canvas = Object.assign(document.createElement('canvas'), { width, height });
  const sheet = canvas.getContext('2d');
  const texture = new OffscreenCanvas(2 * width, height).getContext('2d');
  for (let spot = 0; spot < 40_000; spot++) {
    texture.fillStyle = `hsl(${Math.random() * 360} 40% ${20 + Math.random() * 60}%)`;
    texture.fillRect(Math.random() * 2 * width, Math.random() * height, 12, 12);
  }
  const scenery = texture.canvas.transferToImageBitmap();
  const context = new AudioContext();
  const [tone, volume, output] = [new OscillatorNode(context), new GainNode(context, { gain: 0 }), context.createMediaStreamDestination()];
  tone.connect(volume).connect(output);
  tone.start();
  setInterval(() => {
    const now = Date.now();
    const isOn = now % periodMs < 600;
    sheet.drawImage(scenery, -Math.round(Math.abs(((now / 10) % (2 * width)) - width)), 0);
    sheet.fillStyle = isOn ? `#${colours[Math.floor(now / periodMs) % colours.length].replaceAll('1', 'f')}` : '#000';
    sheet.fillRect(width / 3, height / 3, width / 3, height / 3);
    volume.gain.value = isOn ? 0.5 : 0;
  }, 1000 / 30);
  navigator.mediaDevices.getUserMedia = async ({ video, audio }) => new MediaStream([...(video ? canvas.captureStream().getTracks() : []), ...(audio ? output.stream.clone().getTracks() : [])]);
}

/** In the watch page: collects the delay of each flash, up to 100 ms too long. */
function timeFlashes({ periodMs, colours }) {
  const video = document.querySelector('video');
  const sheet = new OffscreenCanvas(1, 1).getContext('2d', { willReadFrequently: true });
  let before;
  window.delays = [];
  setInterval(() => {
    sheet.drawImage(video, video.videoWidth / 2, video.videoHeight / 2, 1, 1, 0, 0, 1, 1);
    const flash = colours.indexOf(sheet.getImageData(0, 0, 1, 1).data.slice(0, 3).map((value) => value >> 7).join(''));
    if (flash >= 0 && before === -1) window.delays.push((Date.now() - flash * periodMs) % (colours.length * periodMs));
    before = flash;
  }, 100);
}

const segmentsIn = (playlist) => playlist.match(/^[^#\s]+\.ts$/gmu) ?? [];

/** By how many ms each beep follows its flash in the current segments. */
async function soundOffsets(link, file) {
  const names = segmentsIn(await (await fetch(`${link}/360p.m3u8`)).text());
  await writeFile(file, await Promise.all(names.map(async (name) => Buffer.from(await (await fetch(`${link}/${name}`)).arrayBuffer()))));
  const found = String(await ffmpeg('-i', file, '-vf', 'crop=32:32,blackdetect=d=0.2,metadata=print:file=-', '-af', 'silencedetect=n=0.1:d=0.2,ametadata=print:file=-', '-f', 'null', '-'));
  const [flashes, beeps] = [/black_end=(\S+)/gu, /silence_end=(\S+)/gu].map((pattern) => [...found.matchAll(pattern)].map(([, at]) => at * 1000));
  return flashes.flatMap((flash) => beeps.map((beep) => beep - flash)).filter((offset) => Math.abs(offset) < FLASHES.periodMs / 2);
}

/** Makes the requests of this many watch pages. Returns their rate, and that of the requests that have reached the node. */
async function simulate(viewers, link, cache) {
  const agent = new Agent({ keepAlive: true, maxFreeSockets: viewers });
  const load = (file, method) => new Promise((resolve, reject) => get(`${link}/${file}`, { agent, method }, resolve).on('error', reject)).then(text).catch(() => '');
  let isWatching = true;
  const view = async (_, viewer) => {
    await sleep((viewer * ARRIVAL_MS) / viewers);
    for (let known; isWatching; ) {
      const second = sleep(1000);
      await load('status.json');
      const names = segmentsIn(await load(viewer % 2 === 0 ? '720p.m3u8' : '360p.m3u8'));
      known ??= names;
      // The cache fetches the whole segment anyway. Copying it to everyone would measure only this machine.
      await Promise.all([second, ...names.filter((name) => !known.includes(name)).map((name) => load(name, 'HEAD'))]);
      known = names;
    }
  };
  const views = Array.from({ length: viewers }, view);
  await sleep(ARRIVAL_MS);
  const [skipped, from] = [cache.requests().length, performance.now()];
  await sleep(ROUND_MS / 2);
  const elapsed = (performance.now() - from) / 1000;
  const requests = cache.requests().slice(skipped);
  isWatching = false;
  await Promise.all(views);
  agent.destroy();
  return { atCache: requests.length / elapsed, atNode: requests.filter(({ node }) => node !== '').length / elapsed, refused: requests.filter(({ status }) => status >= 400).length };
}

function usage() {
  const { nodes, children } = processes();
  const total = (field) => [nodes, children].map((group) => sum(group, (one) => one[field]));
  return { at: performance.now(), seconds: total('seconds'), megabytes: total('megabytes') };
}

process.env.PLENARY__STREAMING__CDN_URL = CACHE;
const [cluster, browser, home] = await Promise.all([startCluster(1), launch(), folder('segments')]);
const [cache, { id, token }] = await Promise.all([startCache(cluster.nodes), createMeeting(cluster)]);
const [{ origin }] = cluster.nodes;
const camera = sizeSetting('CAMERA') ?? { width: 1280, height: 720 };
const prepare = (page) => Promise.all([signedIn(token)(page), page.addInitScript(flashingDevices, { ...FLASHES, ...camera })]);
const host = await join(await visit(browser, `${origin}/m/${id}`, { prepare, scale: 0.25 }), 'Ada');
// Drawing the call would take CPU time from the encoder.
await host.evaluate(() => void (document.body.hidden = true));
const link = (await post(origin, `/api/meeting/${id}/stream/start`, {}, token)).link.watch_url;
const page = await newPage(browser, { viewport: { width: 320, height: 240 } });
await page.goto(link);
await plays(page);
await page.evaluate(timeFlashes, FLASHES);

const rounds = [];
let before = usage();
const began = before.at;
for (let round = 1; round <= ROUNDS; round++) {
  const viewers = AUDIENCES[round];
  const [requests] = await Promise.all([viewers && simulate(viewers, link, cache), sleep(Math.max(0, began + round * ROUND_MS - performance.now()))]);
  const now = usage();
  const delays = await page.evaluate(() => window.delays.splice(0));
  const offsets = await soundOffsets(link, `${home}/last.ts`).catch((error) => console.error(error.message));
  const [nodeCores, ffmpegCores] = now.seconds.map((used, index) => ((used - before.seconds[index]) * 1000) / (now.at - before.at));
  const [nodeMb, ffmpegMb] = now.megabytes;
  const segment = segmentsIn(await (await fetch(`${link}/720p.m3u8`)).text()).at(-1);
  const kbps = (await (await fetch(`${link}/${segment}`)).arrayBuffer()).byteLength / 125;
  const skippedFrames = Number(/^plenary_stream_skipped_frames_total (\d+)/mu.exec(await (await fetch(`${origin}/metrics`)).text())[1]);
  rounds.push({ second: (now.at - began) / 1000, flashes: delays.length, delayMs: median(delays) ?? NaN, maxDelayMs: Math.max(...delays), soundLateMs: median(offsets ?? []) ?? NaN, nodeCores, ffmpegCores, nodeMb, ffmpegMb, kbps, skippedFrames, viewers, ...requests });
  console.log(JSON.stringify(rounds.at(-1), (_, value) => (typeof value === 'number' ? Number(value.toFixed(2)) : value)));
  before = now;
}

const [few, many] = rounds.filter(({ viewers }) => viewers);
const memory = ({ nodeMb, ffmpegMb }) => nodeMb + ffmpegMb;
const results = [
  ['median delay in the worst round, ms', Math.max(...rounds.map(({ delayMs }) => delayMs)), 6000],
  ['offset between sound and picture at the end, ms', Math.abs(rounds.at(-1).soundLateMs), 80],
  ['cores of the node and ffmpeg', sum(rounds, ({ nodeCores, ffmpegCores }) => nodeCores + ffmpegCores) / ROUNDS, 1],
  ['growth of memory after the second round, %', (memory(rounds.at(-1)) / memory(rounds[1]) - 1) * 100, 5],
  ['difference in requests at the node between 10 and 1,000 viewers, %', Math.abs(many.atNode / few.atNode - 1) * 100, 20],
];
for (const [what, value, limit] of results) console.log(`${value <= limit ? 'met   ' : 'MISSED'} ${what}: ${value.toFixed(2)} (limit ${limit})`);
await browser.close();
cache.stop();
await cluster.stop();
process.exit(results.every(([, value, limit]) => value <= limit) ? 0 : 1);
