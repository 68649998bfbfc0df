// The SIP port under a flood, with too many calls, and with guessed codes. Calls that are running go on.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, test } from 'node:test';

import { inbound, launch, until } from './lib/browser.mjs';
import { ScriptedCaller } from './lib/sip-caller.mjs';
import { flood } from './lib/sip-flood.mjs';
import { CAMPUS, hearEachOther, Meeting, startTelephony, STRANGER, untilEnded } from './lib/telephony.mjs';
import { assertIfIdle } from './lib/times.mjs';
import { TONES } from './lib/tones.mjs';

const MAX_CALLS = 12;
const WRONG_CODES_PER_MINUTE = 12;
const WRONG_CODE = '000000000000';
/** A leak of 100 bytes for each message would exceed this. */
const MOST_GROWTH_MB = 8;

let site;
let node;
let meeting;
before(async () => {
  site = await startTelephony({ nodes: 1, settings: `max_calls = ${MAX_CALLS}\nwrong_codes_per_minute = ${WRONG_CODES_PER_MINUTE}` });
  [node] = site.nodes;
});
afterEach(async () => {
  await meeting.ask('POST', '/end', {});
  await until('the node has no calls', async () => (await node.metric('plenary_telephone_calls')) === 0);
});
after(() => site?.stop());

/** Starts a meeting with two callers. */
async function startTalk(t) {
  meeting = await Meeting.start(node);
  const callers = [false, true].map((srtp, index) => site.phone(t, ScriptedCaller, { name: `the caller with ${srtp ? 'SRTP' : 'RTP'}`, tone: TONES[index], srtp }));
  return Promise.all(callers.map((caller) => meeting.dial(caller, node.uri())));
}

/** Without the pages of the program's file. */
const memoryMb = () => Number(/^RssAnon:\s+(\d+)/mu.exec(readFileSync(`/proc/${node.pid}/status`, 'utf8'))[1]) / 1024;

test('beyond the limit, newcomers get a busy signal', { timeout: 120_000 }, async (t) => {
  const callers = await startTalk(t);
  const newcomers = Array.from({ length: 2 * MAX_CALLS - callers.length }, () => site.phone(t, ScriptedCaller));
  for (const newcomer of newcomers.slice(MAX_CALLS)) await newcomer.call(node.uri());
  // A call counts from its ACK.
  await until('all lines are taken', async () => (await node.metric('plenary_telephone_calls')) === MAX_CALLS);
  for (const newcomer of newcomers.slice(0, MAX_CALLS)) assert.equal((await newcomer.invite(node.uri())).status, 486);
  assert.equal(await node.metric('plenary_telephone_refused_total'), MAX_CALLS);
  await hearEachOther(callers);

  await Promise.all(newcomers.filter(({ hasEnded }) => !hasEnded).map((one) => one.hangUp()));
  await until('the lines are free', async () => (await node.metric('plenary_telephone_calls')) === callers.length);
  await meeting.dial(site.phone(t, ScriptedCaller), node.uri());
});

test('three wrong codes end a call, and many slow down every attempt on the trunk', { timeout: 180_000 }, async (t) => {
  const callers = await startTalk(t);
  const startGuessing = async () => {
    const guesser = site.phone(t, ScriptedCaller, { name: 'a guesser' });
    await guesser.call(node.uri());
    for (const prompt of ['welcome', 'wrong_code', 'wrong_code']) {
      await guesser.hearsPrompt(prompt);
      await guesser.press(WRONG_CODE);
    }
    await guesser.hearsPrompt('goodbye');
    await untilEnded(guesser);
  };
  // Three guesses more than the limit, each call from another number.
  const started = performance.now();
  await Promise.all(Array.from({ length: WRONG_CODES_PER_MINUTE / 3 + 1 }, startGuessing));
  const late = await meeting.dial(site.phone(t, ScriptedCaller, { name: 'the late caller', tone: TONES[2] }), node.uri());
  const [tookMs, turnMs] = [performance.now() - started, 60_000 / WRONG_CODES_PER_MINUTE];
  t.diagnostic(`${WRONG_CODES_PER_MINUTE + 3} wrong codes and the right one took ${Math.round(tookMs)} ms`);
  // A slow machine only adds to it.
  assert.ok(tookMs >= 3 * turnMs, `the attempts beyond the limit have waited their turn: ${tookMs} ms`);
  await hearEachOther([...callers, late]);
});

test('under a flood, callers and browsers lose no speech, and memory stays level', { timeout: 240_000 }, async (t) => {
  const browser = await launch();
  t.after(() => browser.close());
  const callers = await startTalk(t);
  const ada = await meeting.join(t, browser, node, { name: 'Ada', tone: TONES[2], isHost: true });
  const everyone = [...callers, ada];
  await hearEachOther(everyone);
  const marks = await Promise.all(everyone.map((one) => one.mark()));

  // The first round fills the node's buffers and tables.
  const options = { node: node.address, stranger: STRANGER, trunk: CAMPUS };
  const [atRest, first, filled] = [memoryMb(), await flood({ ...options, seconds: 5 }), memoryMb()];
  const [second, atEnd] = [await flood({ ...options, seconds: 20 }), memoryMb()];
  t.diagnostic(`memory: ${atRest.toFixed(1)} MB at rest, ${filled.toFixed(1)} MB after ${first.messages} messages, ${atEnd.toFixed(1)} MB after ${second.messages} more`);
  t.diagnostic(`the trunk has sent ${second.trunk.sent} bytes, and received ${second.trunk.received}`);

  for (const [index, one] of everyone.entries()) {
    await one.update();
    const share = Math.min(...everyone.filter((other) => other !== one).map(({ tone }) => one.shareSince(marks[index], tone)));
    t.diagnostic(`${one.name} has heard the others for ${(100 * share).toFixed(1)} % of the time`);
    // On a busy machine, packets can come too late to be played.
    assertIfIdle(share === 1, `${one.name} has lost speech`);
    assert.ok(share > 0.9, `${one.name} has lost speech`);
  }
  for (const { name, packets } of callers) assert.equal(packets.at(-1).index - packets[0].index + 1, packets.length, `${name} has got every packet`);
  assert.deepEqual((await inbound(ada.page)).filter(({ packetsLost }) => packetsLost > 0), []);
  assert.equal(first.stranger.received + second.stranger.received, 0, 'the stranger gets no answer');
  assert.ok(second.trunk.received <= second.trunk.sent, 'the answers are no larger than the requests');
  assert.ok(atEnd - filled < MOST_GROWTH_MB, `memory has grown by ${atEnd - filled} MB`);

  await meeting.dial(site.phone(t, ScriptedCaller, { name: 'a newcomer' }), node.uri());
});
