// Applies a profile to the links of the switch.
import { sum } from '../../lib/numbers.mjs';

/** The benchmark runs on the receiver's host, because it controls Firefox over loopback. */
export const HOSTS = ['receiver', 'sender', 'origin', 'edge'];

/** For each pair of hosts in the direction of the media: the links of the profile that lie between them. */
const PATHS = [
  ['sender', 'origin', ['sender']],
  ['sender', 'edge', ['sender']],
  ['origin', 'edge', ['relay']],
  ['origin', 'receiver', ['receiver']],
  ['edge', 'receiver', ['receiver']],
  ['sender', 'receiver', ['sender', 'relay', 'receiver']],
];
const PERFECT = { kbps: 0, loss: 0, burst_ms: 0, jitter_ms: 0, stall: 0, stall_ms: 0 };

export class Links {
  #network;
  #settings;
  #directions;

  constructor(network, settings) {
    this.#network = network;
    this.#settings = settings;
    const { who, way, rtt_ms, other_rtt_ms } = settings;
    const roundTrips = { sender: other_rtt_ms, relay: 0, receiver: other_rtt_ms, [who]: rtt_ms };
    const ways = who === 'sender' ? ['up', 'down'] : ['down', 'up'];
    this.#directions = PATHS.flatMap(([from, to, parts]) =>
      [[from, to], [to, from]].map((pair, index) => ({
        pair,
        delay_ms: sum(parts, (part) => roundTrips[part]) / 2,
        isLimited: parts.includes(who),
        isImpaired: parts.includes(who) && [ways[index], 'both'].includes(way),
      })),
    );
  }

  /** Leaves only the delay and the rate that apply to the whole call. */
  restore() {
    const { base_kbps, queue_ms } = this.#settings;
    return this.#set(this.#directions, ({ delay_ms, isLimited }) => ({ ...PERFECT, delay_ms, queue_ms, kbps: isLimited ? base_kbps : 0 }));
  }

  async impair(seed) {
    const { kbps, base_kbps, loss, burst_ms, jitter_ms, stall, stall_ms } = this.#settings;
    // The switch's jitter goes both ways from the delay.
    const impairment = { kbps: kbps || base_kbps, loss: loss / 100, burst_ms, jitter_ms: jitter_ms / 2, stall: stall / 100, stall_ms };
    await this.#network.seed(seed);
    await this.#set(this.#impaired, ({ delay_ms }) => ({ ...impairment, delay_ms: delay_ms + jitter_ms / 2 }));
  }

  /** Returns a function that says what has happened to the packets since now. Rates include the IP headers. */
  async watch() {
    const [before, start] = [await this.#network.counters(), Date.now()];
    return async () => {
      const after = await this.#network.counters();
      const count = (directions, name) => sum(directions, ({ pair }) => after[pair.join('>')][name] - before[pair.join('>')][name]);
      const kbps = (end, host) => (8 * count(this.#directions.filter(({ pair }) => pair[end] === host), 'octets')) / (Date.now() - start);
      const [forwarded, lost, overflowed] = ['forwarded', 'lost', 'overflowed'].map((name) => count(this.#impaired, name));
      return {
        link_lost_pct: (100 * lost) / (forwarded + lost),
        link_overflowed_pct: (100 * overflowed) / (forwarded + lost + overflowed),
        link_late_pct: (100 * count(this.#directions, 'late')) / count(this.#directions, 'forwarded'),
        uplink_kbps: kbps(0, 'sender'),
        downlink_kbps: kbps(1, 'receiver'),
        relay_kbps: kbps(1, 'edge'),
      };
    };
  }

  get #impaired() {
    return this.#directions.filter(({ isImpaired }) => isImpaired);
  }

  #set(directions, settingsOf) {
    return Promise.all(directions.map((direction) => this.#network.set([direction.pair], settingsOf(direction))));
  }
}
