// A class with a real sender and a real receiver: what they send and receive, how it looks, and their CPU time.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { launch, until } from '../../lib/browser.mjs';
import { launchFirefox } from '../../lib/firefox.mjs';
import { median, sum } from '../../lib/numbers.mjs';
import { SCREEN, withScreen } from '../../lib/screens.mjs';
import { limitBandwidth, removeLimit } from '../../lib/shape.mjs';
import { clipFiles, clipFlags, PICTURE } from '../network/clips.mjs';
import { readStats, stopDrawing, trackConnections } from '../network/page.mjs';
import { childProcesses, cpuSeconds } from './cpu.mjs';
import { addVideoFinder, playAsCamera, readLuma, recordFrames } from './page.mjs';
import { startReplay } from './replay.mjs';

/** How long bandwidth estimates and layers take to settle. */
const SETTLE_MS = 12_000;
/** A multiple of the screen's scrolling and of the camera's loop. */
const WINDOW_MS = 12_000;
const PSNR_SAMPLES = 3;
const CATCH_UP_MS = 60_000;
/** Another page of text has 12 dB. */
const READABLE_DB = 25;
/** What IPv4, UDP and SRTP add to an RTP packet. */
const PACKET_OVERHEAD = 44;

/** Starts a browser whose `cpu()` returns the CPU time of all its processes. */
async function startBrowser(name, cache, cleanups) {
  const before = childProcesses();
  const browser = await (name === 'Firefox' ? launchFirefox() : launch(clipFlags(cache)));
  cleanups.push(() => browser.close());
  const own = childProcesses().filter((pid) => !before.includes(pid));
  return Object.assign(browser, { cpu: () => cpuSeconds(own) });
}

/** The PSNR of a camera's luma against the frame whose number it shows. The clip has limited range. */
function cameraPsnr(seen, clip) {
  const { width, height, bits, square } = PICTURE;
  const number = sum(Array.from({ length: bits }, (_, bit) => (seen[(width * square) / 2 + (bit + 0.5) * square] > 127) << bit));
  const start = clip.indexOf('FRAME\n') + number * (6 + 1.5 * width * height) + 6;
  const error = seen.reduce((all, value, at) => all + ((value * 219) / 255 + 16 - clip[start + at]) ** 2, 0);
  return 10 * Math.log10((255 ** 2 * width * height) / error);
}

async function pictureQuality(receiver, { screen }, clip) {
  const samples = { camera: [], screen: [] };
  for (let count = 0; count < PSNR_SAMPLES; count++) {
    if (screen) samples.screen.push(await receiver.evaluate(() => window.screens.psnr(window.largestVideo(0))));
    const luma = await receiver.evaluate(readLuma, { rank: screen ? 1 : 0, ...PICTURE }).catch(() => undefined);
    // A narrow link pauses the camera.
    if (luma) samples.camera.push(cameraPsnr(Buffer.from(luma, 'base64'), clip));
    await sleep(300);
  }
  return { camera_db: median(samples.camera), screen_db: median(samples.screen) };
}

/** The seconds from the start of a bandwidth limit until the screen moves again, and until it shows the current page. */
async function catchUp(receiver) {
  const start = Date.now();
  const seconds = async (what, condition) => {
    await until(what, condition, CATCH_UP_MS);
    return (Date.now() - start) / 1000;
  };
  const frames = async () => {
    const streams = JSON.parse(await receiver.evaluate(readStats, ['inbound-rtp']));
    return sum(streams.filter(({ frameWidth }) => frameWidth >= SCREEN.width), ({ framesDecoded }) => framesDecoded);
  };
  // Frames that were on their way still arrive.
  await sleep(1000);
  const before = await frames();
  const picture_s = await seconds('the screen has a new picture', async () => (await frames()) > before);
  const isCurrent = async () => (await receiver.evaluate(() => window.screens.psnr(window.largestVideo(0)))) > READABLE_DB;
  return { picture_s, current_s: await seconds('the screen shows the current page', isCurrent) };
}

/** The RTP streams that were in use between two samples. */
function streams(before, after, type, [bytes, header, packets, frames]) {
  const used = after.filter((entry) => entry.type === type).map((entry) => {
    const earlier = before.find(({ id }) => id === entry.id);
    const rate = (field) => (1000 * ((entry[field] ?? 0) - (earlier?.[field] ?? 0))) / WINDOW_MS;
    const codec = after.find(({ id }) => id === `${entry.id.split('/')[0]}/${entry.codecId}`)?.mimeType.split('/')[1];
    return { codec, width: entry.frameWidth, fps: rate(frames), pps: rate(packets), kbps: (8 * (rate(bytes) + rate(header) + PACKET_OVERHEAD * rate(packets))) / 1000 };
  });
  return used.filter(({ pps }) => pps > 0);
}

async function observe(browsers, pages) {
  const types = ['inbound-rtp', 'outbound-rtp', 'codec', 'transport'];
  const sample = () => Promise.all(pages.map(async (page, index) => ({ cpu: browsers[index].cpu(), stats: JSON.parse(await page.evaluate(readStats, types)) })));
  const [[sender, receiver]] = await Promise.all([sample(), sleep(WINDOW_MS)]);
  const [senderAfter, receiverAfter] = await sample();
  const total = ({ stats }, field) => sum(stats.filter(({ type }) => type === 'transport'), (entry) => entry[field] ?? 0);
  const rate = (field) => (1000 * (total(receiverAfter, field) - total(receiver, field))) / WINDOW_MS;
  return {
    sent: streams(sender.stats, senderAfter.stats, 'outbound-rtp', ['bytesSent', 'headerBytesSent', 'packetsSent', 'framesEncoded']),
    received: streams(receiver.stats, receiverAfter.stats, 'inbound-rtp', ['bytesReceived', 'headerBytesReceived', 'packetsReceived', 'framesDecoded']),
    // With RTCP and probes. Firefox does not count them.
    datagrams: { received: rate('packetsReceived'), sent: rate('packetsSent') },
    sender_cores: (1000 * (senderAfter.cpu - sender.cpu)) / WINDOW_MS,
    receiver_cores: (1000 * (receiverAfter.cpu - receiver.cpu)) / WINDOW_MS,
  };
}

/**
 * Returns the figures, and the `traffic` for a replay. Without `known.captures`, Chromium records them while the other cameras
 * send nothing. LiveKit's page takes `known.tiles`.
 */
export async function measureBrowsers({ server, testbed, browserName, kind, known, cleanups }) {
  const [video] = clipFiles(testbed.cache);
  const browsers = [await startBrowser(browserName, testbed.cache, cleanups), await startBrowser(browserName, testbed.cache, cleanups)];
  const [room, records] = [await server.createRoom(kind), browserName === 'Chromium'];
  const prepare = (isSender) => async (page) => {
    for (const script of [trackConnections, stopDrawing, addVideoFinder]) await page.addInitScript(script);
    await withScreen(kind.screen ?? 'text')(page);
    if (isSender && records) await page.addInitScript(recordFrames);
    if (isSender && !records) await page.addInitScript(playAsCamera, { base64: execFileSync('ffmpeg', ['-v', 'error', '-i', video, '-c:v', 'vp8', '-b:v', '8M', '-f', 'webm', '-'], { maxBuffer: 1 << 26 }).toString('base64'), ...PICTURE });
  };
  const pages = [];
  for (const [index, browser] of browsers.entries()) pages.push(await server.enter(browser, room, { ...kind, tiles: known.tiles, isSender: index === 0, prepare: prepare(index === 0) }));
  const [sender, receiver] = pages;
  let narrow = {};
  if (kind.kbps) {
    await until('the receiver has video', () => receiver.evaluate(() => window.largestVideo(0) !== undefined));
    await limitBandwidth(receiver, { kbps: kind.kbps, queue: 40 * kind.kbps });
    cleanups.push(removeLimit);
    narrow = await catchUp(receiver);
  }
  // The receiver has no camera, so the others have all but one.
  const others = Array.from({ length: kind.isLecture ? 0 : kind.people - 1 }, () => ({ room, sources: ['camera'] }));
  const placeholders = await startReplay(testbed, server, { people: others, captures: {}, tiles: [] }, cleanups);
  await sleep(SETTLE_MS);
  const tiles = (await receiver.evaluate(() => window.tiles)) ?? known.tiles;
  if (records) await sender.evaluate(() => void (window.endCapture = window.capture()));
  let figures = await observe(browsers, pages);
  const captures = records ? JSON.parse(await sender.evaluate((ms) => window.endCapture(ms), WINDOW_MS - 2000)) : known.captures;
  const quality = await pictureQuality(receiver, kind, readFileSync(video));
  if (others.length > 0) {
    await placeholders.stop();
    await startReplay(testbed, server, { people: others, captures, tiles: [] }, cleanups);
    await sleep(SETTLE_MS);
    figures = await observe(browsers, pages);
  }
  return { figures: { ...figures, ...quality, ...narrow }, traffic: { captures, tiles } };
}
