// What trunks do that baresip and Linphone don't, whom a meeting refuses, and what `plenary doctor` says about faults.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';

import { until } from './lib/browser.mjs';
import { startKamailio } from './lib/kamailio.mjs';
import { ScriptedCaller } from './lib/sip-caller.mjs';
import { CAMPUS, hearEachOther, Meeting, NUMBERS, startTelephony, STRANGER, untilEnded } from './lib/telephony.mjs';
import { BUILT_IN_PROMPTS, decode, TONES } from './lib/tones.mjs';

let site;
let node;
before(async () => {
  site = await startTelephony({ providers: ['udp'] });
  [node] = site.nodes;
});
after(() => site?.stop());

const script = (t, options) => site.phone(t, ScriptedCaller, { tone: TONES[0], ...options });

/** Starts a meeting with somebody to talk to. It ends with the test. */
async function startMeeting(t, settings) {
  const meeting = await Meeting.start(node, settings);
  t.after(() => meeting.ask('POST', '/end', {}));
  return { meeting, partner: await meeting.dial(script(t, { name: 'the partner', tone: TONES[1] }), node.uri()) };
}

/** The RMS level of each 100 ms. */
const envelope = (samples) => Array.from({ length: samples.length / 800 }, (_, block) => Math.hypot(...samples.slice(800 * block, 800 * (block + 1))) / Math.sqrt(800));

describe('calls', { concurrency: 2, timeout: 300_000 }, () => {
  test('a session timer is negotiated, and the caller can refresh it', async (t) => {
    const timer = (value) => ({ Supported: 'timer', 'Session-Expires': value });
    const refusal = await script(t).invite(node.uri(), { headers: timer('30') });
    assert.equal(refusal.status, 422);
    const value = `${refusal.header('Min-SE')};refresher=uac`;
    const caller = script(t);
    for (const response of [await caller.call(node.uri(), { headers: timer(value) }), await caller.request('UPDATE', timer(value))]) {
      assert.deepEqual([response.status, response.header('Session-Expires')], [200, '90;refresher=uac']);
    }
    await caller.hangUp();
  });

  test('an INVITE may lack SDP, and keys may come by INFO or without a marker', async (t) => {
    const { meeting, partner } = await startMeeting(t);
    const caller = script(t);
    assert.match((await caller.call(node.uri(), { offers: false })).body, /^m=audio /mu);
    await caller.pressByInfo(meeting.code);
    await caller.hearsPrompt('joined');
    await hearEachOther([caller, partner]);
    await caller.press('*6*6*0', { marker: false });
    await caller.hearsPrompt('help');
    await hearEachOther([caller, partner]);
  });

  test('media follows a re-INVITE, but only within the trunk', async (t) => {
    const { meeting, partner } = await startMeeting(t);
    const caller = await meeting.dial(script(t, { srtp: true }), node.uri());
    assert.equal((await caller.moveMedia()).status, 200);
    const { port } = caller.media.address();
    await until('media goes to the new port', () => caller.packets.at(-1).port === port);
    await hearEachOther([caller, partner]);

    // The caller announces an address outside the trunk, and sends from it.
    await caller.moveMedia(STRANGER);
    const outside = caller.media.address().port;
    await partner.hears();
    await caller.moveMedia(CAMPUS);
    await hearEachOther([caller, partner]);
    assert.equal(caller.packets.filter((packet) => packet.port === outside).length, 0);
  });

  test('a caller can neither transfer the call nor send messages', async (t) => {
    const { partner } = await startMeeting(t);
    for (const method of ['REFER', 'MESSAGE']) {
      const { status } = await partner.request(method, { 'Refer-To': `<sip:100@${CAMPUS}>` });
      assert.ok(status >= 400, `${method}: ${status}`);
    }
    assert.equal((await partner.request('OPTIONS')).status, 200);
  });

  test('a caller waits where others need a password, and is told of a lock or a code that has lapsed', async (t) => {
    const { meeting } = await startMeeting(t);
    await meeting.ask('PATCH', '', { meeting_password: 'correct horse' });
    const waiting = await meeting.dial(script(t), node.uri(), 'waiting_room');
    await waiting.hears();
    await meeting.ask('PATCH', '', { locked: true });
    const locked = await meeting.dial(script(t), node.uri(), 'locked');
    await untilEnded(locked);
    await meeting.ask('PATCH', '', { locked: false, telephone_enabled: false });
    const closed = await meeting.dial(script(t), node.uri(), 'wrong_code');
    await closed.hangUp();
    assert.deepEqual([waiting, locked, closed].flatMap((caller) => caller.tonesSince(0)), []);
  });

  test('an encrypted meeting refuses a caller, and says why', async (t) => {
    const meeting = await Meeting.create(node);
    await meeting.ask('PATCH', '', { e2ee: true });
    await untilEnded(await meeting.dial(script(t), node.uri(), 'encrypted'));
  });

  test('a number has the built-in prompts of its language', async (t) => {
    const expected = envelope(decode(join(BUILT_IN_PROMPTS, 'de/welcome.opus')));
    const caller = script(t);
    await caller.call(node.uri('udp', NUMBERS.german));
    const heardFrom = (packet) => envelope(caller.packets.slice(packet, packet + 5 * expected.length).flatMap(({ samples }) => [...samples]));
    const matches = (heard) => heard.length === expected.length && Math.hypot(...heard.map((level, block) => level - expected[block])) < 0.25 * Math.hypot(...expected);
    let start = 0;
    await until('the caller hears the German welcome', () => {
      for (; start + 5 * expected.length <= caller.packets.length; start++) if (matches(heardFrom(start))) return true;
      return false;
    });
    await caller.hangUp();
  });
});

describe('doctor', { timeout: 300_000 }, () => {
  /** Waits until the findings match these patterns, one each, and returns them. */
  async function finds(...patterns) {
    let findings;
    const matches = () => findings.length === patterns.length && patterns.every((pattern) => findings.some(({ summary }) => pattern.test(summary)));
    await until(`doctor finds ${patterns}`, async () => (findings = await node.diagnose()) && matches()).catch(({ message }) => assert.fail(`${message}\n${JSON.stringify(findings)}`));
    return findings;
  }

  test('finds nothing while all is well', () => finds());

  test('names a blocked port', async () => {
    site.nodes[1].block('meta l4proto { tcp, udp } th dport 5060');
    try {
      const [{ nodes }] = await finds(/^UDP port 5060, TCP port 5060 .*blocked/u);
      assert.deepEqual(nodes, [site.nodes[1].id]);
    } finally {
      site.nodes[1].unblock();
    }
  });

  test('names a failed registration', async () => {
    await site.providers.udp.stop();
    site.providers.udp = await startKamailio({ ...site.providers.udp, password: 'another one' });
    await node.kill('SIGTERM');
    await node.start();
    await finds(/registration at trunk "udp" has failed/u);
    assert.equal(await site.metric('plenary_telephone_registered'), 0);
  });

  test('names one-way audio', async (t) => {
    const caller = script(t);
    caller.isSending = false;
    await caller.call(node.uri());
    await caller.hearsPrompt('welcome');
    await finds(/registration at trunk "udp" has failed/u, /one-way audio/u);
  });
});
