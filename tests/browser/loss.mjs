// With 10 % packet loss in both directions, audio remains intelligible. Without enough bandwidth for video, video
// pauses, and resumes later.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';

import { decoded, eventually, inbound, join, launch, receivesMedia, until, visit } from './lib/browser.mjs';
import { startNode } from './lib/process.mjs';
import { limitBandwidth, removeLimit } from './lib/shape.mjs';
import { reportDuration } from './lib/times.mjs';

const run = promisify(execFile);
/** Every nth packet is lost. Random loss could hit several packets in a row, and its rate would vary. */
const LOSS_INTERVAL = 10;
/** The maximum fraction of audio samples that the receiver had to conceal. */
const MAX_CONCEALED = 0.05;
const SECONDS = 15;
/** Enough bandwidth for one audio track, with a queue of 300 ms and one burst of packets. */
const NARROW = { kbps: 60, queue: 6_000 };
/** The maximum time until video resumes after the limit is removed. */
const RESUME_MS = 5_000;

let node;
let browser;
before(async () => {
  node = await startNode('[media]\nlisten = "127.0.0.1:0"\nworkers = 1');
  const port = node.media.split(':').at(-1);
  for (const end of ['--sport', '--dport']) {
    await run('iptables', ['-A', 'INPUT', '-p', 'udp', end, port, '-m', 'statistic', '--mode', 'nth', '--every', String(LOSS_INTERVAL), '--packet', '0', '-j', 'DROP']);
  }
  browser = await launch();
});
after(async () => {
  await browser?.close();
  await node?.stop();
});

/** The audio statistics of a page so far: samples, concealed samples, received packets, duplicates. */
async function audioStats(page) {
  const voices = (await inbound(page)).filter(({ kind, packetsReceived }) => kind === 'audio' && packetsReceived > 0);
  const sum = (key) => voices.reduce((total, voice) => total + voice[key], 0);
  return { all: sum('totalSamplesReceived'), concealed: sum('concealedSamples'), packets: sum('packetsReceived'), twice: sum('packetsDiscarded') };
}

/**
 * Counts a page's audio packets before and behind the firewall, since `packetsLost` omits those that were resent. Returns
 * a function that gives the fraction dropped so far.
 */
async function countAudioLoss(page) {
  const { ssrc } = (await inbound(page)).find(({ kind, totalAudioEnergy }) => kind === 'audio' && totalAudioEnergy > 0);
  const table = `table ip audio${ssrc}`;
  // The SSRC is 16 bytes after the start of the UDP header.
  const rule = `udp sport ${node.media.split(':').at(-1)} @th,128,32 ${ssrc} counter`;
  const chain = (name, priority) => `chain ${name} { type filter hook input priority ${priority}; ${rule}; };`;
  await run('nft', [`add ${table} { ${chain('sent', -10)} ${chain('passed', 10)} }`]);
  return async () => {
    const { stdout } = await run('nft', [`list ${table}`]);
    const [sent, passed] = stdout.match(/(?<=packets )\d+/gu).map(Number);
    return 1 - passed / sent;
  };
}

/** For each page during some time: the fraction of concealed samples, and of lost packets. */
async function listen(pages) {
  const counters = await Promise.all(pages.map(countAudioLoss));
  const before = await Promise.all(pages.map(audioStats));
  await new Promise((resolve) => setTimeout(resolve, SECONDS * 1000));
  const later = await Promise.all(pages.map(audioStats));
  const missing = await Promise.all(counters.map((read) => read()));
  return later.map(({ all, concealed }, index) => ({
    share: (concealed - before[index].concealed) / (all - before[index].all),
    missing: missing[index],
  }));
}

const summary = ({ missing, share }) => `${(missing * 100).toFixed(1)} % of packets lost, ${(share * 100).toFixed(2)} % of audio concealed (limit ${MAX_CONCEALED * 100} %)`;

test('with packet loss, audio is sent twice and little is concealed', { timeout: 240_000 }, async (t) => {
  const pages = [];
  for (const name of ['Ada', 'Bob']) pages.push(await join(await visit(browser, node.url), name));
  await Promise.all(pages.map((page) => receivesMedia(page, 'each page')));
  // After losses have been reported, each audio packet is sent twice, and the receiver discards one of the two.
  for (const page of pages) await until('audio is sent twice', async () => (await audioStats(page)).twice >= 50);
  for (const stats of await listen(pages)) {
    t.diagnostic(summary(stats));
    assert.ok(stats.missing > 0.5 / LOSS_INTERVAL, 'no packets were lost');
    assert.ok(stats.share < MAX_CONCEALED, summary(stats));
  }

  // Now the bandwidth to Bob is limited too.
  const [, bob] = pages;
  await limitBandwidth(bob, NARROW);
  await eventually('the page explains why there is no video', bob, () => document.body.innerText.includes('Your connection is slow'));
  const { packets } = await audioStats(bob);
  await until('audio continues', async () => (await audioStats(bob)).packets >= packets + 100);

  const pictures = decoded(await inbound(bob));
  const from = performance.now();
  await removeLimit();
  await run('iptables', ['-F', 'INPUT']);
  await until('video resumes', async () => decoded(await inbound(bob)) >= pictures + 5);
  reportDuration(t, 'video resumes without limit and loss', performance.now() - from, RESUME_MS);
});
