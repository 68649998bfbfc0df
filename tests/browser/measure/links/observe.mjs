// Changes the link under running meetings, and samples them.
import { execFile } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';

import { sum } from '../../lib/numbers.mjs';
import { cpuSeconds } from '../classes/cpu.mjs';
import { startSite } from '../network/calls.mjs';
import { watchCpu } from '../network/observe.mjs';
import { hasFullVideo, isSmooth, linkFigures, receivedFigures, secondsUntil, timeline, topLayerPct, traffic } from './figures.mjs';
import { DEFAULTS } from './profiles.mjs';
import { ZONES } from './zones.mjs';

const TICK_MS = 100;
/** A multiple of the load's keyframe interval. */
const NEED_S = 9;
/** How long video must be smooth to count as adapted, and complete to count as back. */
const [ADAPTED_MS, BACK_MS] = [5000, 2000];
/** How long the other conditions hold before a route grows. */
const BEFORE_GROWTH_S = 5;
/** Shorter than the shortest probation. */
const HEALTH_MS = 5000;
const [MAX_CPU_PCT, MAX_LATE_PCT] = [85, 1];

export class Observer {
  #zones;
  #startMeetings;
  #meetings;
  /** After a failover, a meeting may be in one zone only. */
  #haveMoved = false;
  #patienceS;
  #site;
  /** The traffic on a clean link. */
  need;

  /** `startMeetings` returns a `load`, and optionally `browsers`. `patienceS` limits each wait for full video. */
  constructor({ zones, startMeetings, patienceS }) {
    [this.#zones, this.#startMeetings, this.#patienceS] = [zones, startMeetings, patienceS];
  }

  /** Starts the meetings, and measures the rate that they need. Returns whether they had full video. */
  async measureNeed() {
    await this.#restore(DEFAULTS);
    this.#meetings = await this.#startMeetings();
    const isWarm = (await this.untilFullVideo()) < Infinity;
    this.need = (await this.#watch(NEED_S)).traffic;
    return isWarm;
  }

  /** Returns the seconds until all cameras are on their largest layer, or Infinity. */
  async untilFullVideo(seconds = this.#patienceS) {
    const back = (samples) => secondsUntil(samples, hasFullVideo, BACK_MS);
    return back(await this.#sample(seconds, (samples) => back(samples) < Infinity));
  }

  /** Returns the figures of one profile. They cover the change, except that speech gaps and faults also cover the return. */
  async observe({ profile, settings }) {
    const { seconds, skip_s, rtt_ms, grow_ms, tcp, after_s } = settings;
    if (this.#haveMoved) await this.#restartMeetings();
    await this.#restore(settings);
    const isWarm = (await this.untilFullVideo()) < Infinity;
    if (tcp) this.#site ??= await startSite(this.#zones.hosts[ZONES[1]], []);
    const faults = await this.#watchFaults();
    if (grow_ms > 0) await this.#impair({ ...settings, grow_ms: 0 }).then(() => sleep(BEFORE_GROWTH_S * 1000));

    await this.#impair(settings);
    const [cpu, download] = [this.#watchCpu(), tcp ? this.#download(seconds) : undefined];
    const skipped = await this.#sample(skip_s);
    const { samples, pages, traffic: now } = await this.#watch(seconds - skip_s);
    const [usage, tcpKbps, all] = [cpu(), await download, [...skipped, ...samples]];
    await this.#restore(settings);
    const back_s = after_s > 0 ? await this.untilFullVideo(after_s) : undefined;
    const last = await this.#load();

    const received = (end) => receivedFigures(samples[0], end, (rtt_ms + grow_ms) / 2);
    const worstPage = (name) => [`browser_${name}`, Math.max(...pages.map((page) => page[name]))];
    const { failovers, ...others } = await faults(profile.replaceAll(/\W/gu, '-'));
    const moves = failovers + sum(pages, (page) => page.has_moved);
    const doubts = {
      cold: !isWarm,
      busy: usage.cpu_pct > MAX_CPU_PCT || ZONES.some((zone) => now[zone].late_pct > MAX_LATE_PCT),
      moved: moves > 0 || 2 * sum(last.people, ({ zone }) => zone === ZONES[0]) !== last.people.length,
    };
    this.#haveMoved = doubts.moved;
    return {
      ...received(samples.at(-1)),
      top_layer_pct: topLayerPct(samples),
      speech_gap_ms: received(last).speech_gap_ms,
      ...linkFigures(now, this.need, settings, tcpKbps),
      ...(after_s > 0 && { adapted_s: secondsUntil(all, (sample) => isSmooth(all[0], sample), ADAPTED_MS), back_s }),
      ...(pages.length > 0 && Object.fromEntries(['concealed_pct', 'missing_pct', 'frozen_pct'].map(worstPage))),
      ...others,
      failovers: moves,
      ...usage,
      flags: Object.keys(doubts).filter((name) => doubts[name]),
      traffic: now,
      pages,
      timeline: timeline(all),
    };
  }

  async #restartMeetings() {
    await Promise.all([this.#meetings.load.stop(), this.#meetings.browsers?.stop()]);
    this.#meetings = await this.#startMeetings();
  }

  #load(command) {
    return this.#meetings.load.sample(command);
  }

  #restore(settings) {
    return this.#impair({ ...DEFAULTS, rate: settings.base_rate, queue_ms: settings.queue_ms, rtt_ms: settings.rtt_ms });
  }

  #impair({ rate, queue_ms, rtt_ms, grow_ms, jitter_ms, loss, burst_ms }) {
    const common = { queue_ms, delay_ms: (rtt_ms + grow_ms) / 2, jitter_ms, loss: loss / 100, burst_ms };
    return this.#zones.set((zone) => ({ ...common, kbps: rate && rate * this.need[zone].carried_kbps }));
  }

  /** Samples the load for `seconds`, or until the samples are enough. */
  async #sample(seconds, areEnough = () => false) {
    const [end, samples] = [performance.now() + seconds * 1000, []];
    while (performance.now() < end && !areEnough(samples)) samples.push((await Promise.all([this.#load(), sleep(TICK_MS)]))[0]);
    return samples;
  }

  /** Resets the measurements, and watches the load, the pages and the link. */
  async #watch(seconds) {
    const withCounters = async (command) => {
      const [sample, counters] = await Promise.all([this.#load(command), this.#zones.counters()]);
      return { ...sample, counters };
    };
    const sampleLoad = async () => [await withCounters('measure'), ...(await this.#sample(seconds)), await withCounters()];
    const [samples, ...pages] = await Promise.all([sampleLoad(), ...(this.#meetings.browsers?.pages ?? []).map((watch) => watch(seconds))]);
    return { samples, pages, traffic: traffic(samples[0], samples.at(-1), pages) };
  }

  /** Returns a function that gives the use of the machine since now, and the cores of the whole benchmark and of its nodes. */
  #watchCpu() {
    const spent = () => [[process.pid], this.#zones.nodes.map(({ pid }) => pid)].map(cpuSeconds);
    const [machine, before, start] = [watchCpu(), spent(), performance.now()];
    return () => {
      const [cores, node_cores] = spent().map((seconds, index) => (1000 * (seconds - before[index])) / (performance.now() - start));
      return { cpu_pct: machine(), cores, node_cores };
    };
  }

  /** Returns a function that counts the faults since now, and saves the metrics under a name. */
  async #watchFaults() {
    const moves = async () => sum((await this.#load()).people, ({ moves, has_ended }) => moves + has_ended);
    const [movesBefore, healths] = [await moves(), [await this.#zones.health()]];
    const timer = setInterval(async () => healths.push(await this.#zones.health()), HEALTH_MS);
    return async (name) => {
      clearInterval(timer);
      healths.push(await this.#zones.health(name));
      return {
        elections: Math.max(0, healths.at(-1).elections - healths[0].elections),
        failovers: (await moves()) - movesBefore,
        probations: new Set(healths.flatMap(({ onProbation }) => onProbation)).size,
      };
    };
  }

  /** Downloads from the second zone to the first, and returns the rate in kbit/s. */
  #download(seconds) {
    const curl = ['curl', '--silent', '--noproxy', '*', '--max-time', seconds, '--output', '/dev/null', '--write-out', '%{size_download}', `${this.#site}/download`];
    const [command, ...words] = [...this.#zones.hosts[ZONES[0]].there, ...curl];
    // The download never ends, so curl always fails.
    return new Promise((resolve) => execFile(command, words, (_, bytes) => resolve((8 * Number.parseInt(bytes)) / (1000 * seconds))));
  }
}
