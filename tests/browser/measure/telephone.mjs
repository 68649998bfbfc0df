// Measures telephone calls on one node with default settings. The node has one core, and the callers and a browser have another.
import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

import { join as joinCall, launch, newPage, signedIn, until } from '../lib/browser.mjs';
import { median, quantile, sum } from '../lib/numbers.mjs';
import { folder, startProcess } from '../lib/process.mjs';
import { ask, post } from '../lib/rest.mjs';
import { fromMuLaw, toMuLaw } from '../lib/rtp.mjs';
import { BUILT_IN_PROMPTS } from '../lib/tones.mjs';
import { cpuSeconds } from './classes/cpu.mjs';
import { PACKET_BYTES, PACKET_MS, Trunk } from './telephone/caller.mjs';

const PARTS = { lecture: [200, 400], meetings: [50, 100], speech: [2] };
const options = { callers: { type: 'string' }, codec: { type: 'string' }, seconds: { type: 'string', default: '15' }, help: { type: 'boolean', short: 'h' } };
const { values, positionals } = parseArgs({ options, allowPositionals: true });
if (values.help || !positionals.every((part) => part in PARTS)) {
  console.log(`parts: ${Object.keys(PARTS).join(', ')}. options: --binary FILE, --callers N,…, --codec PCMU,G722, --seconds N`);
  process.exit(values.help ? 0 : 2);
}
const CALLS_PER_SECOND = 25;
/** Prompts and the first adaptation of jitter buffers are over by then. */
const SETTLING_MS = 6000;
const SIP_PORT = 5060;
const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const home = await folder('telephone');

/** The English prompts, one after the other, in a format of ffmpeg. */
function speech(...format) {
  const files = readdirSync(join(BUILT_IN_PROMPTS, 'en')).filter((file) => file.endsWith('.opus'));
  const inputs = files.flatMap((file) => ['-i', join(BUILT_IN_PROMPTS, 'en', file)]);
  return execFileSync('ffmpeg', ['-v', 'error', ...inputs, '-filter_complex', `concat=n=${files.length}:v=0:a=1`, ...format, '-'], { maxBuffer: 1 << 26 });
}
const inPackets = (bytes) => bytes.subarray(0, bytes.length - (bytes.length % PACKET_BYTES));
const SPEECH = { PCMU: inPackets(speech('-ar', '8000', '-f', 'mulaw')), G722: inPackets(speech('-ar', '16000', '-f', 'g722')) };
/** Quiet noise, as on a real line. Digital silence would hardly be sent. */
const noise = (packets) => Buffer.from(Array.from({ length: packets * PACKET_BYTES }, () => toMuLaw((Math.random() - 0.5) / 100)));
const isLoud = (payload) => sum([...payload], (byte) => Math.abs(fromMuLaw(byte))) > 0.03 * PACKET_BYTES;

async function withNode(measure) {
  const data = await folder('node');
  const listeners = ['http', 'control', 'media_link'].map((part) => `${part}.listen = "127.0.0.1:0"`);
  const trunk = 'telephone.trunks = [{ name = "bench", addresses = ["127.0.0.1"], numbers = [{ number = "1" }] }]';
  const settings = [`data_dir = "${data}/data"`, 'media.listen = "127.0.0.1:4520"', 'auth.guest_users = true', 'limits = { requests = 0, meetings = 0 }', trunk];
  writeFileSync(join(data, 'plenary.toml'), [...listeners, ...settings].join('\n'));
  const environment = { PLENARY__MEDIA__SOFT_LIMIT: undefined, PLENARY__MEDIA__HARD_LIMIT: undefined };
  const node = await startProcess(['node', '--init', '--config', join(data, 'plenary.toml')], data, /^ready http=(\S+)/u, { environment, prefix: ['taskset', '-c', '0'] });
  const origin = `http://${node.found[1]}`;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Host' });
  const startMeeting = async (more) => {
    const meeting = await post(origin, '/api/meeting', { meeting_name: 'Calls', meeting_type: 'instant', guests_allowed: true, telephone_enabled: true, ...more }, token);
    await post(origin, `/api/meeting/${meeting.id}/start`, {}, token);
    return meeting;
  };
  const site = { pid: node.pid, origin, token, startMeeting, trunk: await Trunk.connect(SIP_PORT) };
  try {
    return await measure(site);
  } finally {
    site.trunk.close();
    await node.kill('SIGKILL');
  }
}

/** Two callers in a meeting of their own. */
async function pair({ startMeeting, trunk, origin, token }, sound) {
  const { id, telephone } = await startMeeting();
  const callers = [await trunk.dial(telephone.code, 'PCMU', sound), await trunk.dial(telephone.code, 'PCMU', noise(1))];
  await until('both are in', async () => (await ask('GET', origin, `/api/meeting/${id}/participants`, { token })).participants.length === 2);
  return callers;
}

/** Collects the times from a packet with a beep that one caller sends to the first one with it that the other gets. */
async function probeDelay(site) {
  const beep = Buffer.from(Array.from({ length: 3 * PACKET_BYTES }, (_, index) => toMuLaw(0.3 * Math.sin(index / 2))));
  const [[speaker, listener], delays] = [await pair(site, Buffer.concat([beep, noise(47)])), []];
  let sentAt;
  speaker.line = (packet, send) => {
    if (packet.subarray(12).equals(beep.subarray(0, PACKET_BYTES))) sentAt = performance.now();
    send(packet);
  };
  listener.listen = (payload) => {
    if (sentAt === undefined || !isLoud(payload)) return;
    delays.push(performance.now() - sentAt);
    sentAt = undefined;
  };
  return delays;
}

/** Lets callers arrive at the meetings that `codeOf` gives, and measures once all have. */
async function measureLoad(site, count, codec, codeOf) {
  const [delays, callers] = [await probeDelay(site), []];
  // The two callers who measure the delay count too.
  for (let index = 0; index < count - 2; index++) {
    const dialled = codeOf(index).then((code) => site.trunk.dial(code, codec, SPEECH[codec]));
    callers.push((await Promise.all([dialled, sleep(1000 / CALLS_PER_SECOND)]))[0]);
  }
  await sleep(SETTLING_MS);
  const inside = callers.filter(({ status, hasEnded }) => status === 200 && !hasEnded);
  for (const caller of inside) Object.assign(caller, { received: 0, gaps: 0, variety: new Set(), listen: (payload) => caller.variety.add(payload[0]) });
  const [started, cpuBefore] = [performance.now(), cpuSeconds([site.pid])];
  delays.length = 0;
  await sleep(Number(values.seconds) * 1000);
  const elapsed = performance.now() - started;
  return {
    'in a call': inside.length + 2,
    busy: callers.filter(({ status }) => status === 486).length,
    'turned away': callers.filter(({ status, hasEnded }) => status === 200 && hasEnded).length - inside.filter(({ hasEnded }) => hasEnded).length,
    ended: inside.filter(({ hasEnded }) => hasEnded).length,
    // Silence has only a few different bytes.
    'hear nothing': inside.filter(({ variety }) => variety.size < 30).length,
    'core, %': Math.round((100_000 * (cpuSeconds([site.pid]) - cpuBefore)) / elapsed),
    'memory, MB': Math.round(/VmRSS:\s*(\d+)/u.exec(readFileSync(`/proc/${site.pid}/status`, 'utf8'))[1] / 1000),
    'late packets, %': Number(((100 * sum(inside, ({ gaps }) => gaps)) / sum(inside, ({ received }) => received)).toFixed(2)),
    'delay, ms': Math.round(median(delays)),
    'longest, ms': Math.round(quantile(delays, 1)),
  };
}

const MEASUREMENTS = {
  /** A lecturer speaks in Chromium, and the callers are muted on entry. */
  async lecture(site, count, codec) {
    const { id, telephone } = await site.startMeeting({ max_participants: 1000, attendee_permissions: { join_unmuted: false } });
    writeFileSync(join(home, 'lecture.wav'), speech('-ar', '48000', '-f', 'wav'));
    const browser = await launch([`--use-file-for-fake-audio-capture=${join(home, 'lecture.wav')}`]);
    try {
      const page = await newPage(browser, { reducedMotion: 'reduce', deviceScaleFactor: 0.5 });
      await page.addInitScript(() => {
        const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
        navigator.mediaDevices.getUserMedia = ({ video, audio }) => (video ? Promise.reject(new DOMException('no camera', 'NotFoundError')) : open({ audio }));
      });
      await signedIn(site.token)(page);
      await page.goto(`${site.origin}/m/${id}`);
      await page.getByTestId('meter').waitFor();
      await joinCall(page, 'Lecturer');
      return await measureLoad(site, count, codec, async () => telephone.code);
    } finally {
      await browser.close();
    }
  },

  /** Meetings of five callers, who all speak all the time. */
  meetings(site, count, codec) {
    const meetings = [];
    return measureLoad(site, count, codec, async (index) => (await (meetings[Math.floor(index / 5)] ??= site.startMeeting())).telephone.code);
  },

  /** One caller speaks to another, over lines with loss and jitter. */
  async speech(site) {
    const scores = {};
    for (const [loss, jitterMs] of [[0, 0], [0.05, 60], [0.1, 120]]) {
      const [[speaker, listener], sent, received] = [await pair(site, SPEECH.PCMU), [], []];
      await sleep(SETTLING_MS);
      speaker.line = (packet, send) => {
        sent.push(packet.subarray(12));
        if (Math.random() >= loss) setTimeout(send, Math.random() * jitterMs, packet);
      };
      listener.listen = (payload) => received.push(payload);
      await sleep(2 * Number(values.seconds) * 1000);
      [speaker.hasEnded, listener.hasEnded] = [true, true];
      await sleep(jitterMs + PACKET_MS);
      const files = Object.entries({ sent, received }).map(([name, payloads]) => {
        writeFileSync(join(home, name), Int16Array.from(Buffer.concat(payloads), (byte) => 32_767 * fromMuLaw(byte)));
        return join(home, name);
      });
      const env = { ...process.env, PYTHONPATH: join(ROOT, '.run/bench/telephone') };
      scores[`STOI at ${100 * loss} %, ${jitterMs} ms`] = Number(execFileSync('python3', [join(ROOT, 'tests/bench/intelligibility.py'), ...files], { env }));
    }
    return scores;
  },
};

execFileSync('taskset', ['-a', '-p', '-c', '1', String(process.pid)]);
for (const part of positionals.length > 0 ? positionals : Object.keys(PARTS)) {
  const rows = [];
  for (const codec of part === 'speech' ? ['PCMU'] : (values.codec ?? 'PCMU,G722').split(',')) {
    for (const count of values.callers?.split(',').map(Number) ?? PARTS[part]) {
      rows.push({ part, codec, callers: count, ...(await withNode((site) => MEASUREMENTS[part](site, count, codec))) });
    }
  }
  console.table(rows);
}
