// Takes a call through its phases, and samples its pages.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

import { sum } from '../../lib/numbers.mjs';
import { PICTURE } from './clips.mjs';
import { delays } from './delay.mjs';
import { figures, hasFrames, hasFullSize, recovery, timeline } from './figures.mjs';
import { installRecorders, readStats } from './page.mjs';
import { isClean } from './profiles.mjs';

/** Statistics take much CPU time, so they are frequent only while something is awaited. */
const [TICK_MS, FAST_TICK_MS] = [500, 200];
const FIRST_FRAME_S = 20;
const EXTRA_WARM_S = 10;
const MAX_CPU_PCT = 85;
const MAX_LATE_PCT = 1;
const COUNTERS = [
  'bytesReceived', 'retransmittedBytesReceived', 'packetsReceived', 'packetsLost', 'totalSamplesReceived', 'concealedSamples',
  'silentConcealedSamples', 'jitterBufferDelay', 'jitterBufferEmittedCount', 'fecPacketsReceived', 'framesDecoded',
  'keyFramesDecoded', 'totalFreezesDuration', 'totalPausesDuration', 'totalInterFrameDelay', 'totalSquaredInterFrameDelay',
  'nackCount', 'pliCount',
];

const stats = async (page, ...types) => JSON.parse(await page.evaluate(readStats, types));
const recorded = async (page) => JSON.parse(await page.evaluate(() => JSON.stringify(window.recorded)));

/** Turns a receiver's statistics into ticks, following the streams that play most. */
export class Sampler {
  #page;
  #previous = {};
  #from = Date.now();
  #tracks;

  constructor(page) {
    this.#page = page;
  }

  /** Returns the ticks of the next `seconds`, or up to the one that `isLast`. */
  async sample(seconds, tickMs, isLast = () => false) {
    const [start, ticks] = [Date.now(), []];
    for (let due = tickMs; due <= seconds * 1000; due += tickMs) {
      const wait = start + due - Date.now();
      // A very short tick could be empty although media flows.
      if (wait < tickMs / 2) continue;
      await sleep(wait);
      ticks.push(await this.tick());
      if (isLast(ticks.at(-1))) break;
    }
    return ticks;
  }

  async tick() {
    const entries = (await stats(this.#page, 'inbound-rtp')).filter(({ packetsReceived }) => packetsReceived > 0);
    const [from, to] = [this.#from, (this.#from = Date.now())];
    const played = (stream) => stream.framesDecoded + stream.totalSamplesReceived - stream.concealedSamples;
    const streams = entries.map((entry) => this.#growth(entry)).sort((a, b) => played(b) - played(a) || b.bytesReceived - a.bytesReceived);
    const [audio, video] = ['audio', 'video'].map((kind) => streams.find((stream) => stream.kind === kind) ?? this.#growth({ id: 'none' }));
    const tracks = [audio.track, video.track];
    if (tracks.join() !== this.#tracks) await this.#page.evaluate((ids) => window.recordPlayout?.(...ids), tracks);
    this.#tracks = tracks.join();
    return { from, to, ms: to - from, audio, video };
  }

  #growth(entry) {
    const grown = COUNTERS.map((name) => [name, (entry[name] ?? 0) - (this.#previous[entry.id]?.[name] ?? 0)]);
    this.#previous[entry.id] = entry;
    return { id: entry.id, kind: entry.kind, track: entry.trackIdentifier, height: entry.frameHeight ?? 0, ...Object.fromEntries(grown) };
  }
}

/** Returns a function that gives the use of all cores since now in %, including stolen time. */
export function watchCpu() {
  const times = () => readFileSync('/proc/stat', 'utf8').split(/\s+/u).slice(1, 9).map(Number);
  const before = times();
  return () => {
    const spent = times().map((time, index) => time - before[index]);
    const [, , , idle, waiting] = spent;
    return 100 * (1 - (idle + waiting) / sum(spent));
  };
}

/** Returns a function that gives what the encoders have produced since now: with all layers, and with the largest one. */
async function watchEncoders(sender) {
  const [before, start] = [await stats(sender, 'outbound-rtp'), Date.now()];
  return async () => {
    const streams = (await stats(sender, 'outbound-rtp')).filter(({ packetsSent }) => packetsSent > 0);
    const growth = (value) => streams.filter(({ kind }) => kind === 'video').map((now) => value(now) - sum(before.filter(({ id }) => id === now.id), value));
    const layers = growth((layer) => layer.bytesSent - layer.retransmittedBytesSent).map((bytes) => (8 * bytes) / (Date.now() - start));
    // The bytes of audio include its redundancy.
    const audio = (streams.find(({ kind }) => kind === 'audio')?.targetBitrate ?? NaN) / 1000;
    const isLimitedByCpu = sum(growth((layer) => layer.qualityLimitationDurations.cpu)) > 0;
    return { allKbps: audio + sum(layers), largestKbps: audio + Math.max(...layers), isLimitedByCpu };
  };
}

/** Returns whether the video has reached its full size. */
async function warmUp(sampler, sender, seconds) {
  assert.ok((await sampler.sample(FIRST_FRAME_S, FAST_TICK_MS, hasFrames)).some(hasFrames), `no video in ${FIRST_FRAME_S} s`);
  await sender.evaluate(() => window.recordCapture());
  await sleep(seconds * 1000);
  return (await sampler.sample(EXTRA_WARM_S, FAST_TICK_MS, hasFullSize)).some(hasFullSize);
}

/** Returns the figures from the start of the impairment to the end of the call. */
export async function observe({ sender, receiver, healthy, impair }, settings) {
  const { warm_s, impaired_s, after_s, loss } = settings;
  await Promise.all([sender, receiver].map((page) => page.evaluate(installRecorders, PICTURE)));
  const [sampler, healthySampler] = [new Sampler(receiver), healthy && new Sampler(healthy)];
  const isWarm = await warmUp(sampler, sender, warm_s);
  await healthySampler?.tick();

  const [cpu, encoders, restore] = [watchCpu(), await watchEncoders(sender), await impair()];
  const start = Date.now();
  const [ticks, healthyTicks, { restored, ...traffic }] = await Promise.all([
    sampler.sample(impaired_s + after_s, after_s > 0 ? FAST_TICK_MS : TICK_MS),
    healthySampler?.sample(impaired_s + after_s, TICK_MS),
    sleep(impaired_s * 1000).then(async () => ({ ...(await restore()), restored: Date.now() })),
  ]);
  const [end, cpu_pct, encoded] = [Date.now(), cpu(), await encoders()];

  const [captured, played, [output]] = await Promise.all([recorded(sender), recorded(receiver), stats(receiver, 'media-playout')]);
  const delay = delays(captured, played, { start, end, outputMs: (1000 * output?.totalPlayoutDelay) / output?.totalSamplesCount });
  const doubts = {
    busy: cpu_pct > MAX_CPU_PCT || traffic.link_late_pct > MAX_LATE_PCT || encoded.isLimitedByCpu,
    unimpaired: !(Math.abs(traffic.link_lost_pct - loss) <= 0.5 + loss / 3),
    cold: !isWarm,
  };
  return {
    ...figures(ticks),
    ...(after_s > 0 && { ...recovery(ticks, restored), impaired: figures(ticks.filter(({ to }) => to <= restored)) }),
    ...(healthy && Object.fromEntries(Object.entries(figures(healthyTicks)).map(([name, value]) => [`healthy_${name}`, value]))),
    ...traffic,
    ...(isClean(settings) && {
      uplink_traffic_pct: (100 * traffic.uplink_kbps) / encoded.allKbps,
      downlink_traffic_pct: (100 * traffic.downlink_kbps) / encoded.largestKbps,
    }),
    encoded_kbps: encoded.allKbps,
    ...delay,
    cpu_pct,
    flags: Object.keys(doubts).filter((name) => doubts[name]),
    events: played.events.map(([at, what]) => [(at - start) / 1000, what]),
    timeline: { ...timeline(ticks), ...delay.timeline },
  };
}
