// The signalling traffic of a webinar's attendee at several sizes, and what an attendee costs the nodes compared with a viewer:
// `scripts/bench attendees`. No browser takes part. Each phase takes the same time at every size, and the same amount is written.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';

import { crowd } from '../lib/crowd.mjs';
import { hall, rest, startNodes } from '../lib/hall.mjs';
import { median, sum } from '../lib/numbers.mjs';
import { ask, post } from '../lib/rest.mjs';
import { assertIfIdle } from '../lib/times.mjs';

const SIZES = (process.env.CROWD_SIZE ?? '50,500,5000').split(',').map(Number).sort((a, b) => a - b);
const SECONDS = { idle: 10, arrival: 35, quiet: 30, hands: 10, activity: 20 };
/** The time after the last request of a phase in which its notifications still count. */
const SETTLE_SECONDS = 2;
/** The first to arrive. They see all others come, and raise no hand. */
const WATCHERS = 10;
const QUESTIONS = 20;
/** The memory of a media session (docs/contributors/benchmarks/media.md), which the scripted people don't have. */
const MEDIA_KIB = 210;
/** With fewer people, their memory is lost in the noise. */
const MIN_SIZE_FOR_COST = 500;
/** The goals: how much an attendee's traffic may grow, and how much more than a viewer one may cost. */
const [MAX_GROWTH, SLACK_BYTES, MAX_COST] = [1.1, 1000, 1.25];
const WEBINAR = ['unmute', 'join_unmuted', 'camera', 'share_screen', 'draw', 'chat', 'share_files', 'rename', 'see_attendees'];
/** The unit of CPU times in /proc. */
const TICK_MS = 10;

/** The CPU time and the resident memory of all nodes. */
function usage(cluster) {
  const read = (file) => cluster.nodes.map(({ number }) => readFileSync(`/proc/${cluster.pid(number)}/${file}`, 'utf8'));
  return {
    at: performance.now(),
    cpuMs: TICK_MS * sum(read('stat'), (text) => sum(text.split(') ')[1].split(' ').slice(11, 13))),
    kib: sum(read('status'), (text) => Number(/^VmRSS:\s+(\d+)/mu.exec(text)[1])),
  };
}

/** Starts a webinar with one speaker. `asHost` sends a request to a path below it. */
async function startWebinar(cluster) {
  const [{ origin }] = cluster.nodes;
  const { token } = await post(origin, '/api/auth/guest', { name: 'Host' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Optics', meeting_type: 'instant', guests_allowed: true, max_participants: 10_000 }, token);
  const asHost = (method, path, body) => ask(method, origin, `/api/meeting/${id}${path}`, { body, token });
  await asHost('POST', '/start', {});
  const speaker = await crowd(id, { red: origin });
  await asHost('PATCH', `/participants/${speaker.ids.red}/role`, { new_role: 'presenter' });
  await asHost('PATCH', '', { attendee_permissions: Object.fromEntries(WEBINAR.map((name) => [name, false])) });
  return { id, asHost, speaker };
}

async function takePart(audience, asHost) {
  await audience.send([rest('POST', 'questions', { text: 'Why is the sky blue?' })], { to: QUESTIONS, spreadMs: 2000 });
  const [question] = (await asHost('GET', '/questions')).questions;
  const poll = await asHost('POST', '/polls', { question: 'Which light bends most?', options: ['Red', 'Blue'], results_for: 'everyone' });
  const votes = [0, 1].map((option) => rest('PUT', `polls/${poll.id}/vote`, { choices: [option] }));
  for (const requests of [votes, [rest('PUT', `questions/${question.id}/vote`)], [{ type: 'react', reaction: '👏' }]]) await audience.send(requests, { spreadMs: 5000 });
}

async function measure(t, part, size) {
  const cluster = await startNodes();
  const { id, asHost, speaker } = await startWebinar(cluster);
  let audience;
  t.after(async () => {
    await Promise.all([audience?.close(), speaker.close()]);
    await cluster.stop();
  });
  const received = async () => (await audience?.observed())?.bytes ?? [];
  /** Returns what a phase has cost the nodes, and the bytes that each person has received in it. */
  async function phase(name, act) {
    const [bytesBefore, before] = [await received(), usage(cluster)];
    await Promise.all([act?.(), sleep(1000 * SECONDS[name])]);
    await sleep(1000 * SETTLE_SECONDS);
    const after = usage(cluster);
    const bytes = (await received()).map((total, number) => total - (bytesBefore[number] ?? 0));
    return { ms: after.at - before.at, cpuMs: after.cpuMs - before.cpuMs, kib: after.kib, bytes, watchers: Math.max(...bytes.slice(0, WATCHERS)) };
  }

  const idle = await phase('idle');
  const arrival = await phase('arrival', () => (audience = hall(cluster, id, { size, part, seconds: SECONDS.arrival - 1 })).untilPresent());
  const quiet = await phase('quiet');
  const cpuPerPerson = ({ ms, cpuMs }) => (cpuMs - (idle.cpuMs * ms) / idle.ms) / size;
  const cost = { joinMs: cpuPerPerson(arrival), quietMs: (cpuPerPerson(quiet) * 60_000) / quiet.ms, kib: (quiet.kib - idle.kib) / size };
  const traffic = { arrival: arrival.watchers, quiet: quiet.watchers };
  if (part === 'attendee') {
    traffic.hands = (await phase('hands', () => audience.send([{ type: 'hand', raised: true }], { from: WATCHERS, spreadMs: 1000 * (SECONDS.hands - 1) }))).watchers;
    const { bytes } = await phase('activity', () => takePart(audience, asHost));
    Object.assign(traffic, { activity: median(bytes), 'activity, maximum': Math.max(...bytes) });
  }
  assert.equal((await audience.report()).failovers, 0);

  t.diagnostic(`bytes per person: ${JSON.stringify(traffic)}`);
  t.diagnostic(`bytes of the first person: ${JSON.stringify((await audience.observed()).bytes_by_type)}`);
  const memory = size >= MIN_SIZE_FOR_COST ? `; memory: ${cost.kib.toFixed(1)} KiB` : '';
  t.diagnostic(`CPU time per person: ${cost.joinMs.toFixed(2)} ms to join, ${cost.quietMs.toFixed(2)} ms per quiet minute${memory}`);
  return { ...cost, traffic };
}

assert.ok(SIZES.every((size) => Number.isInteger(size) && size >= QUESTIONS), `CROWD_SIZE: expected sizes of at least ${QUESTIONS}, such as 50,500`);
const results = { attendee: [], viewer: [] };
for (const size of SIZES) {
  for (const part of Object.keys(results)) test(`${size} ${part}s`, { timeout: 900_000 }, async (t) => void results[part].push(await measure(t, part, size)));
}

if (SIZES.length > 1) {
  test("an attendee's traffic does not grow with the webinar", () => {
    assert.equal(results.attendee.length, SIZES.length, 'a measurement has failed');
    const bytesOf = (phase) => results.attendee.map(({ traffic }) => traffic[phase]);
    const grows = ['arrival', 'quiet', 'hands'].filter((phase) => bytesOf(phase).at(-1) > MAX_GROWTH * bytesOf(phase)[0] + SLACK_BYTES);
    // Counts are sent at a limited rate, which a small webinar doesn't reach.
    if (bytesOf('activity').at(-1) > MAX_GROWTH * Math.max(...bytesOf('activity').slice(0, -1))) grows.push('activity');
    assertIfIdle(grows.length === 0, grows.map((phase) => `${phase}: ${bytesOf(phase).join(', ')} bytes`).join('; '));
  });
}

if (SIZES.at(-1) >= MIN_SIZE_FOR_COST) {
  test('an attendee costs about as much as a viewer', (t) => {
    const [attendee, viewer] = Object.values(results).map((all) => all[SIZES.length - 1] ?? assert.fail('a measurement has failed'));
    const ratios = {
      join: attendee.joinMs / viewer.joinMs,
      'quiet CPU time': attendee.quietMs / viewer.quietMs,
      memory: attendee.kib / viewer.kib,
      'memory with a media session': (attendee.kib + MEDIA_KIB) / (viewer.kib + MEDIA_KIB),
    };
    for (const [name, ratio] of Object.entries(ratios)) t.diagnostic(`${name}: ${ratio.toFixed(2)} times a viewer's`);
    const tooHigh = ['quiet CPU time', 'memory with a media session'].filter((name) => ratios[name] > MAX_COST);
    assertIfIdle(tooHigh.length === 0, `more than ${MAX_COST} times a viewer's: ${tooHigh.join(', ')}`);
  });
}
