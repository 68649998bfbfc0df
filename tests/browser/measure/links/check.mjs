// The part `links` of scripts/test: meetings on real nodes survive a bad link between two zones. The limits hold on a busy
// machine; the goals for delay and quality are those of the benchmark.
import assert from 'node:assert/strict';
import { before, test } from 'node:test';

import { errorLines } from '../../lib/process.mjs';
import { startLoad } from './load.mjs';
import { Observer } from './observe.mjs';
import { parseProfiles } from './profiles.mjs';
import { startZones } from './zones.mjs';

const BINARY = process.env.PLENARY_BIN;
const PATIENCE_S = 60;

let zones, observer;

before(async () => {
  zones = await startZones({ west: BINARY, east: BINARY });
  const startMeetings = async () => ({ load: await startLoad(process.env.LOAD_BIN ?? BINARY, zones, { meetings: 2, kbps: 2000 }) });
  observer = new Observer({ zones, startMeetings, patienceS: PATIENCE_S });
  assert.ok(await observer.measureNeed(), 'the cameras do not reach their largest layer on a clean link');
});

/** Asserts what holds on any link, and returns the figures after the first seconds of the change. */
async function survives(t, name) {
  const [profile] = parseProfiles([name, 'seconds=12', 'skip_s=4']);
  const figures = await observer.observe(profile);
  const numbers = Object.entries(figures).filter(([, value]) => typeof value === 'number');
  t.diagnostic(numbers.map(([figure, value]) => `${figure} ${value.toFixed(1)}`).join(', '));
  const { speech_lost_pct, speech_p95_ms, elections, failovers, probations } = figures;
  assert.ok(speech_lost_pct < 10, `${speech_lost_pct} % of the speech is lost`);
  assert.ok(speech_p95_ms < 1000, `speech is ${speech_p95_ms} ms late`);
  assert.deepEqual({ elections, failovers, probations }, { elections: 0, failovers: 0, probations: 0 });
  assert.ok(!figures.flags.includes('moved'), 'the meetings do not span both zones');
  assert.deepEqual(zones.nodes.flatMap((node) => errorLines(node.log())), []);
  return figures;
}

const videoReturns = async () => assert.ok((await observer.untilFullVideo()) < Infinity, `no full video within ${PATIENCE_S} s`);

test('at half the rate, speech and video go on, and full video returns afterwards', async (t) => {
  const { frozen_pct } = await survives(t, 'half');
  assert.ok(frozen_pct < 40, `video is frozen for ${frozen_pct} % of the time`);
  await videoReturns();
});

test('at a tenth of the rate, speech goes on, and full video returns afterwards', async (t) => {
  await survives(t, 'tenth');
  await videoReturns();
});

test('with a round trip of 200 ms and 5 % loss, speech goes on', async (t) => {
  await survives(t, 'lossy');
});
