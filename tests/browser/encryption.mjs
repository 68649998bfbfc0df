// An end-to-end encrypted call of Chromium and Firefox on three nodes, with the client library. The spy has joined with
// another key, so it gets exactly what a node has: all frames and messages, but no keys.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, before, test } from 'node:test';

import { eventually, until } from './lib/browser.mjs';
import { captureFrames, decodesTo, decrypt, isSeen, joinWithLibrary, workerOf } from './lib/encrypted-call.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { addInterface } from './lib/network.mjs';
import { ask, post } from './lib/rest.mjs';
import { useRelayingCluster } from './lib/stage.mjs';
import { reportDuration } from './lib/times.mjs';

/** The time after which a removed participant decodes nothing. */
const REMOVAL_MS = 2_000;

addInterface();
const shared = useRelayingCluster(3);
let firefox;
before(async () => (firefox = await launchFirefox()));
after(async () => firefox?.close());

const newKey = () => randomBytes(32).toString('base64url');
const csrcOf = ({ id }) => Number.parseInt(id.slice(-8), 16);
/** All media keys of `owner` that a page has ever had. */
const keysOf = async (page, owner) => (await page.evaluate(() => window.mediaKeys)).filter(({ id }) => Math.floor(id / 256) === csrcOf(owner));
const subscribe = (page, video) => page.evaluate((video) => window.meeting.subscribe({ video }), video);
const watch = (page, senders, { source = 'camera', width = 320 } = {}) =>
  subscribe(page, { mode: 'tracks', tracks: senders.map(({ id }) => ({ participant: id, source, width, height: (width * 9) / 16 })) });

/** The sum of a value in the statistics of all that a page has received. */
const received = (page, field) =>
  page.evaluate(async (field) => {
    const entries = [...(await window.meeting.pc.getStats()).values()];
    return entries.reduce((sum, entry) => sum + (entry.type === 'inbound-rtp' ? (entry[field] ?? 0) : 0), 0);
  }, field);

async function hears(page) {
  const before = await received(page, 'totalAudioEnergy');
  await until(`${page.name} hears a tone`, async () => (await received(page, 'totalAudioEnergy')) > before + 0.001);
}

test('Chromium and Firefox meet end-to-end encrypted', { timeout: 600_000 }, async (t) => {
  const [one, two, three] = shared.cluster.nodes;
  const { token } = await post(one.origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(one.origin, '/api/meeting', { meeting_name: 'Secret', meeting_type: 'instant', guests_allowed: true, e2ee: true }, token);
  await post(one.origin, `/api/meeting/${id}/start`, {}, token);
  const key = newKey();
  const [ada, fox, eve, spy] = await Promise.all([
    joinWithLibrary(shared.browser, `${one.origin}/m/${id}#key=${key}`, 'Ada', { width: 640, token, warmStandby: true }),
    joinWithLibrary(firefox, `${two.origin}/m/${id}#key=${key}`, 'Fox', { width: 640 }),
    joinWithLibrary(shared.browser, `${three.origin}/m/${id}#key=${key}`, 'Eve', { width: 320 }),
    joinWithLibrary(shared.browser, `${two.origin}/m/${id}#key=${newKey()}`, 'Spy'),
  ]);
  const people = [ada, fox, eve];
  const others = (page, all = people) => all.filter((other) => other !== page);
  const talks = (speaker) => Promise.all(people.map((page) => page.evaluate((talks) => void (window.voice.enabled = talks), page === speaker)));
  /** Waits until these people see and hear each other, and have the same verification code. Returns the code. */
  const meet = async (all) => {
    for (const page of all) await watch(page, others(page, all));
    for (const page of all) {
      await talks(page);
      await isSeen(page, others(page, all));
      for (const other of others(page, all)) await hears(other);
    }
    return until('the codes are equal', async () => {
      const codes = await Promise.all(all.map((page) => page.evaluate(() => window.meeting.encryption.code)));
      return new Set(codes).size === 1 && codes[0];
    });
  };
  const code = await meet(people);
  assert.match(code, /^\d{5}( \d{5}){7}$/u);
  const states = [[fox.id, 'secure'], [eve.id, 'secure'], [spy.id, 'other-secret']];
  await eventually('Ada knows whose keys she has', ada, (states) => states.every(([id, state]) => window.meeting.encryption.peers.get(id) === state), states);

  await t.test('simulcast layers switch across nodes', async () => {
    for (const [sender, receiver] of [[ada, fox], [fox, ada]]) {
      for (const width of [640, 320]) {
        await watch(receiver, [sender], { width });
        await isSeen(sender, [receiver], { width });
      }
    }
  });

  await t.test('one slot follows the active speaker', async () => {
    for (const receiver of [eve, fox]) {
      await subscribe(receiver, { mode: 'speakers', max: 1 });
      for (const speaker of others(receiver)) {
        await talks(speaker);
        await isSeen(speaker, [receiver]);
      }
    }
  });

  const forwarded = await captureFrames(spy, 'read');
  const forwardedOf = async (sender, from = 0) => (await forwarded()).filter(({ csrc, at }) => csrc === csrcOf(sender) && at >= from);

  await t.test('a shared screen is seen and heard', async () => {
    await talks(undefined);
    await ada.evaluate(async () => {
      await window.meeting.publish('screen', window.picture(320));
      await window.meeting.publish('screen_audio', await window.tone());
    });
    await watch(fox, [ada], { source: 'screen' });
    await isSeen(ada, [fox], { source: 'screen' });
    await hears(fox);
    await watch(spy, [ada], { source: 'screen' });
    await until('the spy gets the screen', async () => (await forwardedOf(ada)).some(({ type }) => type === 'key'));
    await ada.evaluate(() => Promise.all([window.meeting.unpublish('screen'), window.meeting.unpublish('screen_audio')]));
  });

  await t.test('frames that a node forwards can only be decoded with the keys', async () => {
    await watch(spy, [ada, fox]);
    for (const sender of [ada, fox]) {
      await talks(sender);
      const from = Date.now();
      const { frames, keyframe } = await until(`the spy gets frames of ${sender.name}`, async () => {
        const frames = await forwardedOf(sender);
        const keyframe = frames.findLast(({ type }) => type === 'key');
        return frames.filter(({ type, at }) => type === 'audio' && at > from).length > 20 && keyframe !== undefined && { frames, keyframe };
      });
      const [keys, spyKeys] = [await keysOf(sender, sender), await keysOf(spy, sender)];
      assert.equal(frames.filter((frame) => decrypt(frame, keys) === undefined).length, 0, 'every frame is encrypted');
      assert.deepEqual(spyKeys, []);
      const decodes = (data) => decodesTo(spy, data, sender.colour);
      assert.deepEqual([await decodes(decrypt(keyframe, keys)), await decodes(keyframe.data)], [true, false]);
    }
    assert.deepEqual([await received(spy, 'framesDecoded'), await received(spy, 'totalAudioEnergy')], [0, 0]);
  });

  await t.test('a node stores chat messages that only the participants can read', async () => {
    await fox.evaluate((to) => window.chat.send('The merger is off', { to }), ada.id);
    await eventually('Fox has his message', fox, () => window.chat.messages.length === 1);
    await fox.evaluate(() => window.chat.edit(window.chat.messages[0].id, 'The merger is on'));
    await eventually('Ada reads the edit', ada, () => window.chat.messages[0]?.message === 'The merger is on');
    await ada.evaluate(() => window.chat.send('合併'.repeat(2000)));
    await eventually('Fox reads the longest message', fox, () => window.chat.messages[1]?.message === '合併'.repeat(2000));
    await eventually('the spy can not read it', spy, () => window.chat.messages[0]?.encryption === 'unreadable');
    const { messages } = await ask('GET', one.origin, `/api/meeting/${id}/chat`, { token });
    assert.deepEqual(messages.map(({ message }) => /^e2ee:[\w-]+$/u.test(message) && !Buffer.from(message.slice(5), 'base64url').includes('merger')), [true, true]);
  });

  await t.test('a breakout room has keys of its own', async () => {
    await ada.evaluate(() => window.breakouts.create(['Ideas']));
    await eventually('the room exists', ada, () => window.breakouts.rooms.length === 1);
    await ada.evaluate(async (guest) => {
      const [{ id }] = window.breakouts.rooms;
      await window.breakouts.assign([guest], id);
      await window.breakouts.open();
      await window.breakouts.enter(id);
    }, fox.id);
    await eventually('Ada is alone with Fox', ada, (id) => window.meeting.participants.size === 2 && window.meeting.participants.has(id), fox.id);
    assert.notEqual(await meet([ada, fox]), code);
    const [inRoom, outside] = [(await keysOf(fox, ada)).at(-1), await keysOf(eve, ada)];
    assert.ok(!outside.some(({ baseKey }) => String(baseKey) === String(inRoom.baseKey)));
    await ada.evaluate(() => window.breakouts.close());
    await eventually('everyone is back', eve, () => window.meeting.participants.size === 4);
    assert.equal(await meet(people), code);
  });

  await t.test("a removed participant's keys decrypt nothing after 2 s, even if a node passes the frames on", async (t) => {
    await watch(spy, [ada, fox]);
    const sent = await captureFrames(ada, 'write');
    const start = Date.now();
    /** Returns the time of the last frame that Eve could decrypt, or 0. */
    const lastReadable = async (sender, frames) => {
      const keys = await keysOf(eve, sender);
      return frames.findLast((frame) => decrypt(frame, keys))?.at ?? 0;
    };
    for (const sender of [ada, fox]) await until("Eve's keys decrypt the frames", async () => (await lastReadable(sender, await forwardedOf(sender, start))) > 0);
    const removedAt = Date.now();
    await ada.evaluate((id) => window.meeting.hostControls.remove(id), eve.id);
    await eventually('Eve is removed', eve, () => window.ended === 'removed');
    await meet([ada, fox]);
    for (const sender of [ada, fox]) {
      const last = await until(`for 2 s, no frame of ${sender.name} has had a key of Eve's`, async () => {
        const frames = await forwardedOf(sender, start);
        const last = await lastReadable(sender, frames);
        return frames.at(-1).at > last + REMOVAL_MS && last;
      });
      reportDuration(t, `from the removal to the last frame of ${sender.name} that Eve could decrypt`, last - removedAt, REMOVAL_MS);
    }
    // Measured at the sender, the limit also holds on a busy machine.
    const knownAt = await ada.evaluate((id) => window.leftAt[id], eve.id);
    const late = await until('Ada has sent frames after the limit', async () => {
      const frames = (await sent()).filter(({ at }) => at > knownAt + REMOVAL_MS);
      return frames.length > 0 && frames;
    });
    assert.equal(await lastReadable(ada, late), 0);
  });

  await t.test('the call continues after kill -9 of the node of either browser', async () => {
    await spy.context().close();
    for (const [page, node] of [[ada, one], [fox, two]]) {
      await page.evaluate(() => void (window.before = window.meeting.pc));
      await shared.cluster.kill(node.number);
      await eventually(`${page.name} has moved`, page, () => window.meeting.pc !== window.before && window.meeting.pc?.connectionState === 'connected');
      await meet([ada, fox]);
      await shared.cluster.start(node.number);
      await shared.cluster.untilReady(node.number);
    }
  });

  await t.test('a failing worker stops the media', async () => {
    await ada.evaluate(() => void (window.before = window.meeting.pc));
    await workerOf(ada).evaluate(() => void (crypto.subtle.encrypt = () => Promise.reject(new Error('out of memory'))));
    await eventually('the call ends', ada, () => window.ended === 'E2EE_FAILED');
    assert.deepEqual(await ada.evaluate(() => [window.before.signalingState, window.meeting.pc, window.meeting.phase]), ['closed', undefined, 'ended']);
  });

  // Firefox reports each connection to a killed node as an error of the page.
  const faults = people.flatMap(({ faults }) => faults).filter((fault) => !/connection to (the server at )?ws:|ICE failed/u.test(fault));
  assert.deepEqual(faults, []);
  await Promise.all(people.map((page) => page.context().close()));
});
