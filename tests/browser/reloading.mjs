// In Chromium and Firefox: a reload continues the call, and the waiting room shows nothing of it.
import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';

import { eventually, join, launch, leave, receivesMedia, reload, signedIn, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { addInterface } from './lib/network.mjs';
import { chooseFromMore, CHORDS, isInCall, pressShortcut } from './lib/panels.mjs';
import { startDev } from './lib/process.mjs';
import { ask, post } from './lib/rest.mjs';
import { byId, click, says } from './lib/steps.mjs';

const PHONE = { isPhone: true, viewport: { width: 390, height: 844 } };

let node;
const browsers = {};
before(async () => {
  addInterface();
  // Firefox blocks sound until the user clicks or a device is open, as it does by default.
  [node, browsers.Chromium, browsers.Firefox] = await Promise.all([startDev(), launch(), launchFirefox({ 'media.autoplay.default': 1 })]);
});
after(async () => {
  await Promise.all(Object.values(browsers).map((browser) => browser.close()));
  await node?.stop();
});

const newToken = async (name) => (await post(node.origin, '/api/auth/guest', { name })).token;
const idOf = (page) => page.evaluate(() => window.plenary.debug().participant);
const has = (page, selector) => page.evaluate((selector) => document.querySelector(selector) !== null, selector);

/** Waits until the page sends exactly these kinds of media. */
const sends = (page, kinds) =>
  eventually(`the page sends "${kinds}"`, page, (kinds) => {
    const tracks = window.plenary.pc.getSenders().flatMap(({ track }) => (track?.enabled ? [track.kind] : []));
    return tracks.join() === kinds;
  }, kinds);

/** Starts a meeting, which Ada joins as its host. `open` opens its preview. */
async function startMeeting(t, browser, fields = {}, fragment = '') {
  const token = await newToken('Ada');
  const { id } = await post(node.origin, '/api/meeting', { meeting_name: 'Class', guests_allowed: true, ...fields }, token);
  const asHost = (method, path, body) => ask(method, node.origin, `/api/meeting/${id}${path}`, { body, token });
  await asHost('POST', '/start');
  const open = async (browser, options) => {
    const page = await visit(browser, `${node.origin}/m/${id}${fragment}`, options);
    t.after(() => page.context().close());
    return page;
  };
  return { asHost, open, ada: await join(await open(browser, { prepare: signedIn(token) }), 'Ada') };
}

for (const name of ['Chromium', 'Firefox']) {
  test(`${name}: a host who reloads keeps role, spotlight, hand and devices, and nobody else becomes host`, async (t) => {
    const { ada, asHost, open } = await startMeeting(t, browsers[name]);
    const changes = [];
    const prepare = async (page) => {
      await signedIn(await newToken('Bob'))(page);
      page.on('websocket', (socket) => socket.on('framereceived', ({ payload }) => {
        const push = JSON.parse(payload);
        if (push.type === 'roster') changes.push(...push.changes);
      }));
    };
    const bob = await join(await open(browsers.Chromium, { prepare }), 'Bob');
    const id = await idOf(ada);
    const states = () => changes.flatMap(({ member }) => (member?.id === id ? [member] : []));
    await asHost('PUT', `/participants/${id}/spotlight`);
    await click(ada, 'camera');
    await pressShortcut(ada, CHORDS.hand);
    const before = await until('Bob sees the hand and the spotlight', () => states().find((one) => one.hand_raised_at && one.spotlighted_at));

    changes.length = 0;
    await reload(ada, 'Ada');
    assert.equal(await idOf(ada), id);
    await receivesMedia(ada, 'Ada', 5);
    await sends(ada, 'audio');
    await until('Bob sees that Ada is back', () => states().at(-1)?.tracks.length === 1 && !states().at(-1).reconnecting);
    assert.ok(states().some((one) => one.reconnecting), 'Ada was shown as reconnecting');
    const { role, hand_raised_at: hand, spotlighted_at: spotlight } = states().at(-1);
    assert.deepEqual([role, hand, spotlight], ['host', before.hand_raised_at, before.spotlighted_at]);
    assert.deepEqual(changes.filter(({ member }) => member?.id !== id && member?.role !== 'attendee'), [], 'nobody has left or been promoted');

    await leave(bob);
    await bob.reload();
    await byId(bob, 'join', ':enabled').waitFor();
    assert.deepEqual(bob.faults, []);
  });

  test(`${name}: a guest who is moved to the waiting room sees nothing of the call, also after a reload`, async (t) => {
    const { asHost, open } = await startMeeting(t, browsers.Chromium, { meeting_password: 'sesame' });
    const bob = await open(browsers[name], PHONE);
    await byId(bob, 'password').fill('sesame');
    await join(bob, 'Bob');
    const onlyBob = { participant_ids: [await idOf(bob)] };
    await asHost('POST', '/chat', { message: 'The answer is 42' });
    await bob.keyboard.press('c');
    await says(bob, 'panel-chat', 'The answer is 42');
    // Unlike Bob's own choice, this is not among his preferences.
    await asHost('POST', '/participants/mute', onlyBob);
    await sends(bob, 'video');

    for (const reloads of [false, true]) {
      await asHost('POST', '/waiting-room/move', onlyBob);
      await byId(bob, 'waiting').waitFor();
      if (reloads) await bob.reload();
      await byId(bob, 'waiting').waitFor();
      assert.equal(await has(bob, '[data-testid=call], [data-testid=tile], [data-slot-mid]'), false);
      assert.doesNotMatch(await bob.evaluate(() => document.body.textContent), /The answer/u);
      await asHost('POST', '/waiting-room/admit', onlyBob);
      await isInCall(bob, 'Bob');
      await says(bob, 'tile', 'Ada');
      await receivesMedia(bob, 'Bob', 5);
      await sends(bob, 'video');
    }

    await asHost('DELETE', '/participants', { ...onlyBob, block: false });
    await byId(bob, 'rejoin').waitFor();
    await bob.reload();
    await byId(bob, 'join', ':enabled').waitFor();
  });

  test(`${name}: an encrypted call continues after a reload`, async (t) => {
    const { ada, open } = await startMeeting(t, browsers[name], { e2ee: true }, `#key=${'A'.repeat(43)}`);
    const bob = await join(await open(browsers.Chromium), 'Bob');
    await reload(ada, 'Ada');
    await Promise.all([receivesMedia(ada, 'Ada', 5), receivesMedia(bob, 'Bob', 5)]);
  });
}

test('the waiting room closes picture-in-picture, and a reload keeps the breakout room', async (t) => {
  const { asHost, open } = await startMeeting(t, browsers.Chromium, { features: { breakout_rooms_enabled: true } });
  const bob = await join(await open(browsers.Chromium), 'Bob');
  const onlyBob = { participant_ids: [await idOf(bob)] };
  await chooseFromMore(bob, 'picture-in-picture');
  await eventually('the window is open', bob, () => window.documentPictureInPicture.window !== null);
  await asHost('POST', '/waiting-room/move', onlyBob);
  await eventually('the window has closed', bob, () => window.documentPictureInPicture.window === null);
  await asHost('POST', '/waiting-room/admit', onlyBob);
  await isInCall(bob, 'Bob');

  const { rooms } = await asHost('POST', '/breakout-rooms', { rooms: ['Library'] });
  await asHost('POST', '/breakout-rooms/assign', { ...onlyBob, room_id: rooms[0].id });
  await asHost('PATCH', '/breakout-rooms', { open: true });
  await byId(bob, 'ask-for-help').waitFor();
  await reload(bob, 'Bob');
  await byId(bob, 'ask-for-help').waitFor();
  await says(bob, 'breakout', 'Library');
});

test('a listener whose browser blocks the sound after a reload is asked for a click', async (t) => {
  const { open } = await startMeeting(t, browsers.Chromium);
  const bob = await join(await open(browsers.Firefox, { devices: false }), 'Bob');
  // The page has to report the prompt, since a script that the driver runs counts as a click.
  let isAsked = false;
  bob.on('console', (message) => (isAsked ||= message.text() === 'asked'));
  await bob.addInitScript(() => setInterval(() => document.querySelector('[data-testid=play-sound]') && console.log('asked'), 100));
  await bob.reload();
  await until('Bob is asked for a click', () => isAsked);
  await click(bob, 'play-sound');
  await eventually('the sound plays', bob, () => !document.querySelector('[data-testid=play-sound]') && [...document.querySelectorAll('audio')].every(({ paused }) => !paused));
});
