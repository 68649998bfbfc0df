// The scripted audience of a lecture or a webinar (tests/src/bin/crowd/hall.rs), and three nodes with production limits for it.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';

import { startCluster } from './process.mjs';
import { CHECK_LIMITS } from './times.mjs';

/** As in the benchmark `campus`. */
const ARRIVALS_PER_SECOND = 150;

/** Starts three nodes with the default placement, standbys and limits. Two of them have the workers for 8,000 people. */
export function startNodes(more = []) {
  const settings = ['media.placement=room', 'http.warm_standby=true', 'media.workers=2', ...more];
  // On a machine that is busy with other tests, the nodes would refuse people.
  if (!CHECK_LIMITS) settings.push('media.soft_limit=0', 'media.hard_limit=0');
  return startCluster(3, ['--default-limits', ...settings.flatMap((setting) => ['--set', setting])]);
}

/** A signalling request that is a REST request to a path below the meeting. */
export const rest = (method, path, body) => ({ type: 'rest', method, path, body });

/**
 * Sends `size` people to a meeting within `seconds`. They are "Student 0" and so on, and the last `receivers` of them receive media.
 * `part` is `student`, `attendee` or `viewer`. They go to the nodes directly, since a TCP proxy would hide their addresses.
 */
export function hall(cluster, meeting, { size, receivers = 0, part = 'student', seconds = Math.max(2, Math.ceil(size / ARRIVALS_PER_SECOND)) }) {
  const options = ['--meeting', meeting, '--hall', size, '--receivers', receivers, '--part', part, '--arrival-seconds', seconds];
  const child = spawn(process.env.CROWD_BIN, [...options.map(String), ...cluster.nodes.map(({ origin }) => origin)], { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = new Promise((resolve) => child.once('exit', (code, signal) => resolve(code ?? signal)));
  // If the crowd has ended, the missing answer reports that.
  child.stdin.on('error', () => undefined);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const withinMs = 60_000 + 1000 * seconds + 20 * size;

  async function command(line) {
    child.stdin.write(`${line}\n`);
    const answer = await Promise.race([lines.next(), sleep(withinMs, undefined, { ref: false })]);
    assert.ok(answer, `not in ${withinMs} ms: the crowd answers ${line}`);
    if (answer.done) assert.fail(`the crowd ended with ${await ended}`);
    return JSON.parse(answer.value);
  }

  /** Fails if someone's call has ended, such as by a rate limit. */
  async function report() {
    const now = await command('report');
    assert.deepEqual(now.ended.slice(0, 3), [], `${now.ended.length} calls of the crowd have ended`);
    return now;
  }

  /** Waits until `condition` holds for the report, and returns that. */
  async function until(what, condition) {
    const deadline = Date.now() + withinMs;
    for (;;) {
      const now = await report();
      if (await condition(now)) return now;
      const sample = now.receivers.slice(0, 3).map(({ audio, video }) => ({ audio, video }));
      assert.ok(Date.now() < deadline, `not in ${withinMs} ms: ${what}\n${JSON.stringify({ ...now, receivers: sample })}`);
      await sleep(500);
    }
  }

  return {
    report,
    until,
    /** What those who only signal have received: `Observed` in tests/src/student/script.rs. */
    observed: () => command('observed'),
    untilPresent: () => until('all are present', ({ present }) => present === size),
    /** Waits until each receiver gets more packets of these kinds from a participant. */
    async untilReceived(participant, kinds) {
      let before = [];
      const waiting = new Set(Array.from({ length: receivers }, (_, index) => index));
      await until(`all receivers get ${kinds.join(' and ')} of ${participant}`, (now) => {
        const receives = (index) => kinds.every((kind) => now.receivers[index]?.[kind][participant] > before[index]?.[kind][participant]);
        for (const index of waiting) if (receives(index)) waiting.delete(index);
        before = now.receivers;
        return waiting.size === 0;
      });
    },
    /** Each person in the range sends one of the requests, which are dealt out in turn. Fails if one is refused. */
    async send(requests, { from = 0, to = size, spreadMs = 0 } = {}) {
      const { ok = 0, sent = 0, ...refusals } = await command(`send ${JSON.stringify({ from, to, spread_ms: spreadMs, requests })}`);
      assert.deepEqual({ accepted: ok + sent, ...refusals }, { accepted: to - from }, JSON.stringify(requests));
    },
    /** All disconnect without leaving. */
    async close() {
      child.kill();
      await ended;
    },
  };
}
