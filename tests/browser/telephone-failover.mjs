// The node of five callers is killed, suspended, cut off, drained and stopped. The calls go on, with their mute and their room, and so
// does the registration.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { until } from './lib/browser.mjs';
import { Baresip, Linphone } from './lib/phones.mjs';
import { ScriptedCaller } from './lib/sip-caller.mjs';
import { hearEachOther, Meeting, startTelephony, untilEnded, uriAt } from './lib/telephony.mjs';
import { TONES } from './lib/tones.mjs';

const KILL_GOAL_MS = 1500;
const DRAIN_GOAL_MS = 300;
/** A sequence number that wraps within a second. */
const BEFORE_WRAP = 2 ** 16 - 50;

const kill = { fail: (node) => node.kill('SIGKILL'), recover: (node) => node.start(), goalMs: KILL_GOAL_MS };
/**
 * `baresip` and `linphone` are the phones' options, with `hasProvider` for a call through Kamailio. Over TLS they need it, since they have
 * no certificate with which to accept the successor's connection.
 */
const FAULTS = [
  { what: 'is killed', ...kill, baresip: { transport: 'tls', srtp: true, hasProvider: true }, linphone: { transport: 'udp', srtp: true } },
  { what: 'leads the cluster and is killed', ...kill, leads: true, baresip: { transport: 'tcp' }, linphone: { transport: 'udp', hasProvider: true } },
  {
    what: 'is suspended',
    fail: (node) => process.kill(node.pid, 'SIGSTOP'),
    recover: (node) => process.kill(node.pid, 'SIGCONT'),
    goalMs: KILL_GOAL_MS,
    baresip: { transport: 'udp', srtp: true },
    linphone: { transport: 'tcp', hasProvider: true },
  },
  {
    what: 'is cut off from the other nodes, but not from the trunks',
    fail(node, others) {
      node.block(`ip saddr { ${others.map(({ address }) => address)} }`);
      for (const other of others) other.block(`ip saddr ${node.address}`);
    },
    recover: (node, others) => [node, ...others].forEach((one) => one.unblock()),
    goalMs: KILL_GOAL_MS,
    baresip: { transport: 'udp', hasProvider: true },
    linphone: { transport: 'tcp', srtp: true },
  },
  {
    what: 'is drained',
    fail: (node) => node.run('node', 'drain'),
    recover: (node) => node.run('node', 'undrain'),
    goalMs: DRAIN_GOAL_MS,
    baresip: { transport: 'udp', hasProvider: true },
    linphone: { transport: 'tls', srtp: true, hasProvider: true },
  },
  {
    what: 'gets SIGTERM',
    fail: (node) => node.kill('SIGTERM'),
    recover: (node) => node.start(),
    goalMs: DRAIN_GOAL_MS,
    baresip: { transport: 'tcp', hasProvider: true },
    linphone: { transport: 'tcp' },
  },
];

let site;
before(async () => void (site = await startTelephony({ providers: ['udp', 'tcp', 'tls'] })));
after(() => site?.stop());

async function makeLeader(node) {
  const leads = async () => (await node.status()).raft.leader === node.id;
  if (!(await leads())) await node.run('cluster', 'transfer-leader', '--to', String(node.id));
  await until(`node ${node.id} leads`, leads);
}

/** Puts three scripted callers in the main room and two phones in a breakout room. Each room also has a witness on a node that stays. */
async function fillMeeting(t, meeting, options) {
  const [victim, second, third] = site.nodes;
  const script = (node, options) => meeting.dial(site.phone(t, ScriptedCaller, options), node.uri());
  const phone = (Phone, tone, { hasProvider, ...options }) =>
    meeting.dial(site.phone(t, Phone, { tone, ...options }), hasProvider ? uriAt(site.providers[options.transport]) : victim.uri(options.transport));
  const [plain, secure, muted, witness, ...group] = await Promise.all([
    script(victim, { name: 'the caller with RTP', tone: TONES[0], index: BEFORE_WRAP }),
    script(victim, { name: 'the caller with SRTP', tone: TONES[1], index: BEFORE_WRAP, srtp: true }),
    script(victim, { name: 'the muted caller', tone: TONES[2] }),
    script(third, { name: 'the witness', tone: TONES[3] }),
    script(second, { name: 'the witness in the breakout room', tone: TONES[4] }),
    phone(Baresip, TONES[5], options.baresip),
    phone(Linphone, TONES[6], options.linphone),
  ]);
  await muted.press('*6');
  await muted.hearsPrompt('muted');
  await meeting.openBreakoutRoom(await Promise.all(group.map(async (one) => (await meeting.entryOf(one)).id)));
  await Promise.all(group.map((one) => one.hearsPrompt('breakout_room')));
  assert.ok(secure.index > 2 ** 16, 'the sequence numbers have wrapped');
  return { plain, secure, muted, witness, group };
}

for (const { what, fail, recover, goalMs, leads = false, ...options } of FAULTS) {
  test(`calls go on when their node ${what}`, { timeout: 300_000 }, async (t) => {
    const [victim, ...survivors] = site.nodes;
    await site.untilSettled();
    await makeLeader(leads ? victim : survivors[1]);
    const meeting = await Meeting.start(survivors[1], { features: { breakout_rooms_enabled: true } });
    // A failed test must not leave its calls to the next. Otherwise the meeting has ended already.
    t.after(() => t.passed || meeting.ask('POST', '/end', {}));
    const { plain, secure, muted, witness, group } = await fillMeeting(t, meeting, options);
    const everyone = [plain, secure, muted, witness, ...group];
    const allTalk = () => Promise.all([hearEachOther([plain, secure, witness], [muted]), hearEachOther(group)]);
    const roster = async () => (await meeting.ask('GET', '/participants')).participants.map(({ id }) => id).sort();
    await allTalk();
    const marks = await Promise.all(everyone.map((one) => one.mark()));
    const before = { roster: await roster(), prompts: everyone.map(({ prompts }) => prompts), takeovers: await site.metric('plenary_telephone_takeovers_total', survivors) };

    const failedAt = performance.now();
    await fail(victim, survivors);
    try {
      await until('the other nodes have all calls', async () => (await site.metric('plenary_telephone_calls', survivors)) === everyone.length);
      await until('they have taken over five', async () => (await site.metric('plenary_telephone_takeovers_total', survivors)) >= before.takeovers + 5);
      await allTalk();
      const silence = (listener, speaker) => `${Math.round(listener.longestSilence(failedAt, speaker.tone))} ms`;
      for (const one of [plain, secure]) t.diagnostic(`silence for ${one.name}: ${silence(one, witness)}; of that caller: ${silence(witness, one)} (goal ${goalMs} ms)`);
      t.diagnostic(`silence of baresip: ${silence(group[0], group[1])}; of Linphone: ${silence(group[0], group[2])}`);
      await site.untilRegistered(survivors[0]);
    } finally {
      await recover(victim, survivors);
    }

    // The node that is back leaves the calls alone.
    await site.untilSettled();
    await until('the first node has no calls', async () => (await victim.metric('plenary_telephone_calls')) === 0);
    await allTalk();
    assert.deepEqual(await roster(), before.roster);
    assert.deepEqual(everyone.map(({ prompts }) => prompts), before.prompts, 'nobody has heard a prompt');
    assert.equal(secure.unauthentic, 0);
    for (const [index, one] of everyone.entries()) {
      const room = group.includes(one) ? group : [plain, secure, witness];
      assert.deepEqual(one.tonesSince(marks[index]), room.filter((other) => other !== one).map(({ tone }) => tone), `all that ${one.name} has heard`);
    }

    // Keys and BYE reach the successor, and its BYE reaches the phones.
    await muted.press('*6');
    await muted.hearsPrompt('unmuted');
    await Promise.all([plain.hangUp(), group[1].hangUp()]);
    await Promise.all([hearEachOther([secure, muted, witness]), hearEachOther([group[0], group[2]])]);
    await meeting.ask('POST', '/end', {});
    await Promise.all(everyone.map(untilEnded));
    await until('no node has a call', async () => (await site.metric('plenary_telephone_calls')) === 0);
  });
}
