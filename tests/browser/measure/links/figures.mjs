// Computes figures from samples of the load, and from the counters of the switch.
import { sum } from '../../lib/numbers.mjs';
import { ZONES } from './zones.mjs';

/** Speech has a packet every 20 ms, and an RTP clock of 48 kHz. */
const [PACKET_MS, TICKS_PER_MS] = [20, 48];
/** About the browser's threshold for a freeze at 30 frames per second. */
const GAP_MS = 200;
/** More additional delay of speech shows that a queue is still growing. */
const LATE_MS = 100;
const TOP_LAYER = 2;

const mean = (items, value) => sum(items, value) / items.length;
const worst = (items, value) => Math.max(...items.map(value));
/** Each person of the later sample, with the same person of the earlier one. */
const pairs = (first, last) => last.people.map((now, index) => ({ before: first.people[index], now }));
const spokenMs = ({ before, now }) => ((now.audio.timestamp - before.audio.timestamp) | 0) / TICKS_PER_MS;
const isMoving = ({ video }) => video.gap_ms !== null && video.gap_ms < GAP_MS;

export const hasFullVideo = ({ people }) => people.every((person) => isMoving(person) && person.video.layer === TOP_LAYER);

export const topLayerPct = (samples) => 100 * mean(samples.flatMap(({ people }) => people), ({ video }) => Number(video.layer === TOP_LAYER));

/** Whether all cameras move, and speech is about as prompt as in the `first` sample. */
export const isSmooth = (first, sample) =>
  pairs(first, sample).every((pair) => isMoving(pair.now) && sample.at - first.at - spokenMs(pair) < LATE_MS);

/** `first` is the sample that has reset the measurements. Delays and gaps are those of the worst listener. */
export function receivedFigures(first, last, routeMs) {
  const [ms, people] = [last.at - first.at, pairs(first, last)];
  const grown = (kind, name) => ({ before, now }) => now[kind][name] - before[kind][name];
  // Timestamps tell late speech from lost speech, and a node can't hide loss by renumbering packets.
  const spoken = sum(people, (pair) => spokenMs(pair) + (pair.now.audio.gap_ms > GAP_MS ? pair.now.audio.gap_ms : 0)) / PACKET_MS;
  return {
    speech_lost_pct: Math.max(0, 100 * (1 - sum(people, grown('audio', 'frames')) / spoken)),
    speech_p95_ms: worst(last.people, ({ audio }) => audio.delay_p95_ms) - routeMs,
    speech_p99_ms: worst(last.people, ({ audio }) => audio.delay_p99_ms) - routeMs,
    speech_gap_ms: worst(last.people, ({ audio }) => audio.longest_gap_ms),
    frozen_pct: Math.min(100, (100 * mean(last.people, ({ video }) => video.frozen_ms + video.paused_ms)) / ms),
    paused_pct: Math.min(100, (100 * mean(last.people, ({ video }) => video.paused_ms)) / ms),
    video_p95_ms: worst(last.people, ({ video }) => video.delay_p95_ms) - routeMs,
    fps: (1000 * mean(people, grown('video', 'frames'))) / ms,
    keyframes: sum(people, grown('video', 'keyframes')),
  };
}

/** The rates towards each zone. `sent_kbps` includes what the link has lost, and `decodable_kbps` is only payload. */
export function traffic(first, last, pages) {
  const ms = last.at - first.at;
  const bytes = ({ audio, video }) => audio.bytes + video.bytes;
  return Object.fromEntries(ZONES.map((zone) => {
    const grown = (name) => last.counters[zone][name] - first.counters[zone][name];
    const people = pairs(first, last).filter(({ before }) => before.zone === zone);
    const carried_kbps = (8 * grown('octets')) / ms;
    return [zone, {
      carried_kbps,
      sent_kbps: carried_kbps * (1 + (grown('lost') + grown('overflowed')) / grown('forwarded')),
      decodable_kbps: (8 * sum(people, ({ before, now }) => bytes(now) - bytes(before))) / ms + sum(pages.filter((page) => page.zone === zone), (page) => page.decodable_kbps),
      overflowed_pct: (100 * grown('overflowed')) / (grown('forwarded') + grown('overflowed')),
      late_pct: (100 * grown('late')) / grown('forwarded'),
    }];
  }));
}

/** Compares the `traffic` of a change with the `need` on a clean link. The download goes towards the first zone. */
export function linkFigures(now, need, { rate, tcp }, tcpKbps) {
  // Decodable media counts with the share of headers that it has on a clean link.
  const useful = (zone) => now[zone].decodable_kbps / need[zone].decodable_kbps;
  const used = (zone) => (100 * useful(zone)) / rate;
  if (tcp) return { media_share_pct: used(ZONES[0]), tcp_share_pct: (100 * tcpKbps) / (rate * need[ZONES[0]].carried_kbps) };
  return {
    media_pct: 100 * mean(ZONES, useful),
    ...(rate > 0 && { used_pct: Math.min(...ZONES.map(used)) }),
    added_pct: 100 * (worst(ZONES, (zone) => now[zone].sent_kbps / need[zone].carried_kbps) - 1),
  };
}

/** The seconds from the first sample until the condition holds for `steadyMs`, or Infinity. */
export function secondsUntil(samples, holds, steadyMs) {
  let since;
  for (const sample of samples) {
    since = holds(sample) ? (since ?? sample.at) : undefined;
    if (sample.at - since >= steadyMs) return (since - samples[0].at) / 1000;
  }
  return Infinity;
}

/** For each sample: the time, the layer of each camera or `-` while it stands, and the additional delay of speech. */
export const timeline = (samples) => samples.map((sample) => [
  Math.round(sample.at - samples[0].at),
  sample.people.map((person) => (isMoving(person) ? person.video.layer : '-')).join(''),
  Math.round(worst(pairs(samples[0], sample), (pair) => sample.at - samples[0].at - spokenMs(pair))),
]);
