// The conditions of the link between the zones, and what the meetings should get on it.

/** Rates are multiples of what the meetings need in each direction, and 0 means unlimited. */
export const DEFAULTS = {
  /** The duration of the change. */
  seconds: 20,
  /** The figures leave out this first part of it. */
  skip_s: 0,
  rate: 0,
  /** The rate before and after the change. */
  base_rate: 0,
  queue_ms: 100,
  rtt_ms: 40,
  jitter_ms: 0,
  /** In percent, in each direction. */
  loss: 0,
  /** The mean length of a burst of loss; with 0, packets are lost independently. */
  burst_ms: 0,
  /** If set, the change is that the round trip grows by this much, and the other conditions hold already. */
  grow_ms: 0,
  /** With 1, a TCP download shares one direction. */
  tcp: 0,
  /** How long to wait for the video to return afterwards. */
  after_s: 0,
};

const under = (max) => ({ max });
const atLeast = (min) => ({ min });
const NARROW = { speech_lost_pct: under(1), speech_p99_ms: under(50) };
const LOSSY = { speech_lost_pct: under(0.5), speech_p95_ms: under(60), frozen_pct: under(2), added_pct: under(30), top_layer_pct: atLeast(95) };
const SHARED = { speech_lost_pct: under(1), media_share_pct: atLeast(25), tcp_share_pct: atLeast(25) };
const STABLE = { elections: under(1), failovers: under(1), probations: under(1) };

/** The settings and the goals of each profile. */
export const PROFILES = {
  clean: [{}, { ...NARROW, frozen_pct: under(2) }],
  half: [{ rate: 0.5, skip_s: 3 }, { ...NARROW, frozen_pct: under(2), used_pct: atLeast(80) }],
  tenth: [{ rate: 0.1, skip_s: 3 }, NARROW],
  step: [{ base_rate: 1.3, rate: 0.65, after_s: 15 }, { speech_gap_ms: under(200), adapted_s: under(2), back_s: under(5) }],
  lossy: [{ rtt_ms: 200, loss: 5, skip_s: 3 }, LOSSY],
  longer: [{ rtt_ms: 200, loss: 5, grow_ms: 40 }, LOSSY],
  tcp50: [{ rate: 1, tcp: 1, queue_ms: 50 }, SHARED],
  tcp250: [{ rate: 1, tcp: 1, queue_ms: 250 }, SHARED],
};

function parseSetting(word) {
  const [, key, value] = /^(\w+)=(\d+(?:\.\d+)?)$/u.exec(word) ?? [];
  if (!Object.hasOwn(DEFAULTS, key)) throw new Error(`'${word}': expected KEY=NUMBER with one of the keys`);
  return [key, Number(value)];
}

/** Parses words such as `half`, `lossy:loss=10,burst_ms=50`, and `rtt_ms=80` for all profiles. */
export function parseProfiles(words) {
  const isSetting = (word) => /^\w+=/u.test(word);
  const names = words.filter((word) => !isSetting(word));
  return (names.length > 0 ? names : Object.keys(PROFILES)).map((profile) => {
    const [name, own] = profile.split(':');
    if (!Object.hasOwn(PROFILES, name)) throw new Error(`unknown profile '${name}'`);
    const [preset, goals] = PROFILES[name];
    const changes = [...words.filter(isSetting), ...(own?.split(',') ?? [])].map(parseSetting);
    const settings = { ...DEFAULTS, ...preset, ...Object.fromEntries(changes) };
    if (settings.seconds < settings.skip_s + 1) throw new Error(`${profile}: seconds must exceed skip_s by at least 1`);
    if (settings.loss > 100) throw new Error(`${profile}: loss is a percentage`);
    if (settings.tcp && !settings.rate) throw new Error(`${profile}: tcp needs a rate`);
    return { profile, settings, goals: { ...goals, ...STABLE } };
  });
}
