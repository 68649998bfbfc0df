// The conditions of a call.
//
//     sender ── origin ── edge ── receiver
//
// With one node, the origin is also the edge. The link of a direct call has the delay and the impairment of the whole path.

export const DEFAULTS = {
  who: 'receiver', // whose link is impaired; `relay` is the one between the nodes
  way: 'down', // down, up or both; for the relay, down is towards the edge
  nodes: 1,
  encrypted: 0,
  firefox: 0, // 1: the receiver is Firefox
  healthy: 0, // 1: there is a second receiver, on the sender's host
  drawn: 0, // 1: pages are drawn, which takes much CPU time without a GPU
  direct_kbps: 700, // the video limit of the direct call and LiveKit's: Plenary's for this camera; 0 keeps their defaults
  // During the whole call:
  rtt_ms: 40, // of the impaired link
  other_rtt_ms: 0, // of each other link to a participant
  base_kbps: 20_000,
  queue_ms: 300,
  // The phases:
  warm_s: 5, // extended until the video has its full size
  impaired_s: 20,
  after_s: 0,
  // While impaired:
  kbps: 0, // 0 keeps base_kbps
  loss: 0, // % of the packets; with burst_ms, % of the time
  burst_ms: 0,
  jitter_ms: 0, // additional delay from 0 to this
  stall: 0, // % of the time in which the link holds all packets back
  stall_ms: 0,
  download: 0, // 1: the receiver downloads over TCP
  move: 0, // 1: the receiver gets another address when the impairment ends
};
const CHOICES = { who: ['sender', 'relay', 'receiver'], way: ['down', 'up', 'both'], nodes: [1, 2] };

/** Chromium starts with video ahead of audio, and takes this long to delay it. */
const clean = { warm_s: 25, impaired_s: 10 };
const step = { base_kbps: 2500, kbps: 250, impaired_s: 15, after_s: 25 };
const downlink = (loss, rtt_ms = 100) => ({ loss, rtt_ms });
const uplink = (loss) => ({ loss, rtt_ms: 100, who: 'sender', way: 'up' });

export const PROFILES = {
  clean,
  'two-nodes': { ...clean, nodes: 2 },
  loss2: downlink(2),
  loss5: downlink(5),
  loss10: downlink(10),
  loss20: downlink(20),
  loss30: downlink(30),
  near: downlink(20, 20),
  far: downlink(20, 250),
  uplink10: uplink(10),
  uplink20: uplink(20),
  uplink30: uplink(30),
  burst: { ...downlink(10), burst_ms: 80 },
  wifi: { way: 'both', jitter_ms: 30, stall: 10, stall_ms: 100 },
  step,
  outage: { way: 'both', loss: 100, impaired_s: 3, after_s: 7 },
  move: { way: 'both', loss: 100, impaired_s: 0.5, after_s: 11.5, move: 1 },
  download: { base_kbps: 2500, download: 1 },
  relay: { nodes: 2, who: 'relay', way: 'both', loss: 2, rtt_ms: 60, other_rtt_ms: 20 },
  encrypted: { ...downlink(20), encrypted: 1 },
  firefox: { ...downlink(20), firefox: 1 },
  healthy: { ...downlink(20), healthy: 1 },
  'healthy-step': { ...step, healthy: 1 },
};

/** Turns arguments such as `loss5`, `step:kbps=150,after_s=40` and `rtt_ms=200` into profiles. */
export function parseProfiles(words) {
  const common = words.filter((word) => /^\w+=/u.test(word));
  const named = words.filter((word) => !common.includes(word));
  return (named.length > 0 ? named : Object.keys(PROFILES)).map((word) => {
    const [name, ...own] = word.split(/[:,]/u);
    if (!Object.hasOwn(PROFILES, name)) throw new Error(`unknown profile '${name}'`);
    const changes = [...common, ...own];
    const settings = { ...DEFAULTS, ...PROFILES[name], ...Object.fromEntries(changes.map(parseSetting)) };
    if (settings.who === 'relay' && settings.nodes === 1) throw new Error(`${word}: who=relay needs nodes=2`);
    return { profile: changes.length > 0 ? `${name}:${changes}` : name, settings };
  });
}

function parseSetting(text) {
  const [key, word] = text.split('=');
  const value = /^\d+(\.\d+)?$/u.test(word) ? Number(word) : word;
  if (!Object.hasOwn(DEFAULTS, key) || !(CHOICES[key]?.includes(value) ?? typeof value === 'number')) throw new Error(`invalid setting '${text}'`);
  return [key, value];
}

/** Profiles that differ only in what Plenary does share their direct calls. */
export const directSettings = (settings) => ({ ...settings, nodes: 1, encrypted: 0, healthy: 0 });

/** A call through LiveKit has one node, one Chromium as the receiver, and no end-to-end encryption. */
export const suitsLiveKit = ({ nodes, encrypted, firefox, healthy }) => nodes === 1 && encrypted + firefox + healthy === 0;

/** The round-trip time between the sender and the receiver. */
export const roundTripMs = ({ who, rtt_ms, other_rtt_ms }) => rtt_ms + other_rtt_ms * (who === 'relay' ? 2 : 1);

export const isClean = ({ kbps, loss, jitter_ms, stall, download }) => kbps + loss + jitter_ms + stall + download === 0;
