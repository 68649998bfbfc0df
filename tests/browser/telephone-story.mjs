// A caller with baresip is a guest like any other. Each step checks what the caller and the others hear. The caller has a new tone in
// each step, so the recording tells which steps it has.
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';

import { launch, until } from './lib/browser.mjs';
import { Baresip } from './lib/phones.mjs';
import { folder } from './lib/process.mjs';
import { ScriptedCaller } from './lib/sip-caller.mjs';
import { click } from './lib/steps.mjs';
import { hearEachOther, Meeting, startTelephony, untilEnded } from './lib/telephony.mjs';
import { decode, Listener, TONES } from './lib/tones.mjs';

/** The caller has the tone `BETWEEN` while the rules change, so it may be in the recording or not. */
const [HOST, PARTNER, BETWEEN, WAITING, MUTED, UNANSWERED, REFUSED, AGREED, BREAKOUT, BACK] = TONES;

/** The tones in a recording's mixed sound, and in each of its tracks by the speaker's name. */
async function contentsOf(meeting, id) {
  const home = await folder('recording');
  const tonesOf = async (url) => {
    const response = await fetch(new URL(url.replace(/^https?:\/\/[^/]+/u, ''), meeting.node.origin));
    assert.ok(response.ok, `${url}: ${response.status}`);
    await writeFile(join(home, 'sound'), await response.bytes());
    const listener = new Listener('the recording');
    listener.addSamples(decode(join(home, 'sound')), 8000);
    return listener.tonesSince(0).filter((tone) => tone !== BETWEEN);
  };
  const { tracks } = await until('the recording is ready', () => meeting.ask('GET', `/recordings/${id}?compose=false`).then((one) => one.status === 'ready' && one));
  const { file_url: url, sound } = await meeting.ask('GET', `/recordings/${id}/playback`);
  const contents = { mix: await tonesOf(url.replace('{name}', sound.name)) };
  for (const { participant_name: name, url } of tracks) contents[name] = [...(contents[name] ?? []), ...(await tonesOf(url))];
  return contents;
}

test('a caller is early, waits, is muted, answers the recording question, visits a breakout room and is removed', { timeout: 400_000 }, async (t) => {
  const [site, browser] = await Promise.all([startTelephony(), launch()]);
  t.after(() => browser.close().then(() => site.stop()));
  const [first, second, third] = site.nodes;
  const meeting = await Meeting.create(first, {
    meeting_type: 'scheduled',
    meeting_start_time: new Date(Date.now() + 600_000).toISOString(),
    features: { breakout_rooms_enabled: true, recording_enabled: true },
  });
  const caller = site.phone(t, Baresip, { name: 'the caller', tone: WAITING, codec: 'G722' });
  /** The caller has this tone while `check` runs. */
  const says = async (tone, check) => {
    caller.say(tone);
    await check();
    caller.say(BETWEEN);
    await check();
  };

  // Early, and then in the waiting room.
  await meeting.dial(caller, second.uri(), 'not_started');
  await meeting.ask('PATCH', '', { waiting_room_enabled: true });
  await meeting.ask('POST', '/start', {});
  const host = await meeting.join(t, browser, first, { name: 'Ada', tone: HOST, isHost: true });
  await caller.hearsPrompt('waiting_room');
  const partner = await meeting.dial(site.phone(t, ScriptedCaller, { name: 'the partner', tone: PARTNER }), third.uri(), 'waiting_room');
  const [{ id, name }, { id: partnerId }] = await Promise.all([caller, partner].map((one) => meeting.entryOf(one, undefined, '/waiting-room')));
  await meeting.ask('POST', '/waiting-room/admit', { participant_ids: [partnerId] });
  await says(WAITING, () => Promise.all([hearEachOther([host, partner]), caller.hears()]));
  assert.deepEqual(caller.tonesSince(0), [], 'a caller who is not admitted hears nobody');

  await meeting.ask('POST', '/waiting-room/admit', { participant_ids: [id] });
  await caller.hearsPrompt('joined');
  const allTalk = () => hearEachOther([caller, host, partner]);
  await allTalk();

  // The host mutes the caller, who can't unmute without asking.
  await meeting.ask('PATCH', '', { attendee_permissions: { unmute: false } });
  await meeting.ask('POST', '/participants/mute', { participant_ids: [id] });
  await caller.hearsPrompt('muted');
  await caller.press('*6');
  await caller.hearsPrompt('cannot_unmute');
  await says(MUTED, () => hearEachOther([host, partner], [caller]));
  const hasHands = (...expected) => until(`the hands of ${expected} are raised`, async () => String((await meeting.ask('GET', '/hands')).hands.map((hand) => hand.name)) === String(expected));
  await caller.press('*9');
  await Promise.all([caller.hearsPrompt('hand_raised'), hasHands(name)]);
  await caller.press('*9');
  await Promise.all([caller.hearsPrompt('hand_lowered'), hasHands()]);
  await meeting.ask('POST', '/participants/ask-to-unmute', { participant_ids: [id] });
  await caller.hearsPrompt('asked_to_unmute');
  await hearEachOther([host, partner], [caller]);
  await caller.press('*6');
  await caller.hearsPrompt('unmuted');
  await allTalk();
  await meeting.ask('PATCH', '', { attendee_permissions: { unmute: true } });

  // The partner never answers the question.
  const recording = await meeting.ask('POST', '/recordings/start', {});
  await click(host.page, 'consent-agree');
  await caller.hearsPrompt('recording_question');
  await says(UNANSWERED, allTalk);
  await caller.press('2');
  await caller.hearsPrompt('recording_declined');
  await says(REFUSED, allTalk);
  await caller.press('*7');
  await caller.hearsPrompt('recording_question');
  await caller.press('1');
  await caller.hearsPrompt('recording_agreed');
  await says(AGREED, allTalk);

  // Muted, the caller is not recorded either.
  await caller.press('*6');
  await caller.hearsPrompt('muted');
  await says(MUTED, () => hearEachOther([host, partner], [caller]));
  await caller.press('*6');
  await caller.hearsPrompt('unmuted');

  await meeting.openBreakoutRoom([id, partnerId]);
  await caller.hearsPrompt('breakout_room');
  await says(BREAKOUT, () => Promise.all([hearEachOther([caller, partner]), host.hears()]));
  await meeting.ask('PATCH', '/breakout-rooms', { open: false });
  await caller.hearsPrompt('main_room');
  await says(BACK, allTalk);

  await meeting.ask('DELETE', '/participants', { participant_ids: [id] });
  await caller.hearsPrompt('removed');
  await Promise.all([untilEnded(caller), hearEachOther([host, partner])]);
  assert.deepEqual(caller.tonesSince(0), [HOST, PARTNER]);
  assert.deepEqual(host.tonesSince(0), [PARTNER, BETWEEN, UNANSWERED, REFUSED, AGREED, BACK]);
  assert.deepEqual(partner.tonesSince(0), [HOST, BETWEEN, UNANSWERED, REFUSED, AGREED, BREAKOUT, BACK]);

  await meeting.ask('POST', '/recordings/stop', {});
  assert.deepEqual(await contentsOf(meeting, recording.id), { mix: [HOST, AGREED, BACK], Ada: [HOST], [name]: [AGREED, BACK] });
  await meeting.ask('POST', '/end', {});
  await partner.hearsPrompt('ended');
  await untilEnded(partner);
});
