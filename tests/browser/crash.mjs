// A host runs a meeting on three nodes, and her node is killed while everything is in use. It also serves Cleo, who has a phone,
// and Dan, who is in the waiting room. The details of forms and menus are in the web client's component tests.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import { decoded, eventually, hasShown, inbound, join, leave, moves, receivesMedia, signedIn, until, visit } from './lib/browser.mjs';
import { crowd } from './lib/crowd.mjs';
import { drawnScreen } from './lib/devices.mjs';
import { address, chatField, choose, CHORDS, closePanel, hasFocus, isInCall, knock, namesIn, openActions, openPanel, pressShortcut, say, vote } from './lib/panels.mjs';
import { ask, post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { chooseLayout, showsLarge, showsOnly } from './lib/tiles.mjs';

const CROWD = ['red', 'green', 'blue', 'yellow', 'cyan'];
const PHONE = { width: 360, height: 740 };
const DAY_MS = 86_400_000;

const shared = useCluster(3);

const shows = (page, testid, words) => page.getByTestId(testid).filter({ hasText: words }).waitFor({ state: 'attached' });
const showsRoles = (page, roles) => until(`the tiles show: ${roles}`, async () => (await page.getByTestId('role').allTextContents()).join() === roles);

const showHands = (pages, names) =>
  Promise.all(pages.map(async (page) => {
    await openPanel(page, 'people');
    await until(`the raised hands are ${names}`, async () => (await namesIn(page, 'hands')).join().replace(' (you)', '') === names);
  }));

/** In the page: counts the tones that it plays. */
function countTones() {
  window.tones = 0;
  const { start } = OscillatorNode.prototype;
  OscillatorNode.prototype.start = function (...when) {
    window.tones += 1;
    return start.apply(this, when);
  };
}

/** Waits until a page has decoded no frame for a second. It can still have some that arrived earlier. */
async function receivesNoVideo(page) {
  let [frames, since] = [-1, 0];
  await until('no more video arrives', async () => {
    const now = decoded(await inbound(page));
    if (now !== frames) [frames, since] = [now, performance.now()];
    return performance.now() - since >= 1000;
  });
}

/** Waits until video arrives for the crowd's visible tiles, and not for its others. */
const receivesOnlyVisible = (page) =>
  eventually('only the visible tiles receive video', page, (names) => {
    const visible = new Set([...document.querySelectorAll('[data-testid=tile]')].map(({ dataset }) => `${dataset.participant}/${dataset.source}`));
    const tiles = window.plenary.debug().tiles.filter(({ name }) => names.includes(name));
    return tiles.length === names.length && tiles.every(({ participant, source, slotMid }) => (slotMid !== null) === visible.has(`${participant}/${source}`));
  }, CROWD);

/** Chooses an entry in the menu of a tile, with the keyboard. */
async function tileAction(page, name, action) {
  await page.getByTestId('tile').filter({ hasText: name }).getByTestId('menu').press('Enter');
  await page.getByTestId(`action-${action}`).press('Enter');
}

async function waitForStart({ ada, bob, cleo, fay }) {
  for (const [name, page] of Object.entries({ Bob: bob, Cleo: cleo, Fay: fay })) {
    await page.getByTestId('name').fill(name);
    await page.getByTestId('join').click();
    await page.getByTestId('waiting').waitFor();
  }
  await fay.getByTestId('stop-waiting').click();
  await eventually('Fay can join again', fay, () => document.querySelector('[data-testid=join]')?.disabled === false);
  await ada.getByTestId('name').fill('Ada');
  await ada.getByTestId('join').click();
  await Promise.all([isInCall(ada, 'Ada'), isInCall(bob, 'Bob'), isInCall(cleo, 'Cleo')]);
  await receivesMedia(bob, 'Bob');
}

/** Bob comes back through the waiting room, so that his media starts after an admission. */
async function admitMuteAndPause({ ada, bob, asHost }) {
  const bothReceiveMedia = () => Promise.all([receivesMedia(ada, 'Ada'), receivesMedia(bob, 'Bob')]);
  await asHost('PATCH', '', { waiting_room_enabled: true });
  await tileAction(ada, 'Bob', 'remove');
  await ada.getByTestId('confirm').click();
  await bob.getByTestId('rejoin').click();
  await knock(bob, 'Bob');
  await shows(ada, 'knocking', 'Bob');
  assert.equal(await ada.evaluate(() => window.tones), 2);
  await ada.getByTestId('admit').click();
  await isInCall(bob, 'Bob');
  await bothReceiveMedia();

  await asHost('PATCH', '', { waiting_room_enabled: false, attendee_permissions: { unmute: false } });
  await asHost('POST', '/participants/mute');
  await shows(bob, 'asked', "The host doesn't let attendees unmute");
  await shows(bob, 'mic-status', "You're muted");
  await openPanel(ada, 'people');
  await choose(ada, 'Bob', 'ask-microphone');
  await bob.getByTestId('unmute').click();
  await receivesMedia(ada, 'Ada');
  await closePanel(ada);
  await asHost('PATCH', '', { attendee_permissions: { unmute: true } });

  await asHost('POST', '/pause');
  await Promise.all([ada, bob].map((page) => page.getByTestId('halted').waitFor()));
  await receivesNoVideo(ada);
  await asHost('POST', '/resume');
  await bothReceiveMedia();
}

/** Afterwards no page sends media, which saves CPU time and leaves the speaking to the crowd. */
async function deviceShortcuts({ ada, bob }) {
  for (const page of [ada, bob]) for (const key of ['Control+e', 'Control+d']) await pressShortcut(page, key);
  await shows(ada, 'mic-status', "You're muted");
  await ada.keyboard.down(' ');
  await shows(ada, 'mic-status', "You're unmuted");
  await ada.keyboard.up(' ');
  await shows(ada, 'mic-status', "You're muted");
}

async function phoneControls({ ada, cleo }) {
  // The bar's buttons are inside the window, and large enough for a thumb.
  const buttons = await cleo.evaluate(() => [...document.querySelectorAll('footer button')].map((button) => button.getBoundingClientRect().toJSON()));
  assert.ok(buttons.length >= 5, `${buttons.length} buttons`);
  for (const [index, { left, right, bottom, width, height }] of buttons.entries()) {
    assert.ok(left >= 0 && right <= PHONE.width && bottom <= PHONE.height && width >= 40 && height >= 40, JSON.stringify(buttons[index]));
    assert.ok(index === 0 || left >= buttons[index - 1].right, 'buttons overlap');
  }

  // The first touch makes a tile's menu button visible, and only the next one presses it.
  await eventually('everybody has a tile', cleo, () => document.querySelectorAll('[data-testid=tile]').length === 3);
  const tile = cleo.getByTestId('tile').filter({ hasText: 'Ada' });
  const touchCorner = async () => {
    const { x, y, width } = await tile.boundingBox();
    await cleo.touchscreen.tap(x + width - 26, y + 26);
  };
  await touchCorner();
  await tile.and(cleo.locator('.touched')).waitFor();
  assert.equal(await cleo.getByTestId('participant-menu').count(), 0, 'the first touch opens no menu');
  await touchCorner();
  await cleo.getByTestId('participant-menu').waitFor();
  await cleo.keyboard.press('Escape');

  await openPanel(cleo, 'people');
  await cleo.getByTestId('resize-panel').click();
  await tileAction(ada, 'Cleo', 'ask-microphone');
  await cleo.getByTestId('unmute').waitFor();
  await eventually('a panel in its full height does not cover what the host asks', cleo, () => {
    return [...document.querySelectorAll('[data-testid=asked] button')].every((button) => {
      const { left, width, top, bottom } = button.getBoundingClientRect();
      return [top + 2, bottom - 2].every((y) => button.contains(document.elementFromPoint(left + width / 2, y)));
    });
  });
  await cleo.getByTestId('dismiss').click();
  await closePanel(cleo);
}

async function handsPollAndChat({ ada, bob, cleo, fay, asHost }) {
  await join(fay, 'Fay');
  await pressShortcut(cleo, CHORDS.hand);
  await showHands([bob, fay, cleo], 'Cleo');
  await pressShortcut(bob, CHORDS.hand);
  await showHands([bob, fay, cleo], 'Cleo,Bob');
  await closePanel(cleo);

  await asHost('POST', '/polls', { question: 'Which day?', options: ['Monday', 'Sunday', 'Friday'], status: 'open', results_for: 'everyone_afterwards' });
  await vote(bob, 'Which day?', 'Sunday');
  await openPanel(ada, 'activities');
  await shows(ada, 'voters', '1 person voted');
  await closePanel(ada);

  await openPanel(bob, 'chat');
  await say(bob, 'hello');
  await address(bob, 'Fay');
  await say(bob, 'psst');
  await address(bob, 'Everyone');
}

async function speakersAndSpotlight({ ada, cleo, speakers }) {
  const bothShowLarge = (name) => Promise.all([showsLarge(ada, 'Ada', [name]), showsLarge(cleo, 'Cleo', [name])]);
  for (const page of [ada, cleo]) await chooseLayout(page, 'speaker');
  for (const name of ['green', 'cyan']) {
    speakers.talk([name]);
    await bothShowLarge(name);
  }
  await receivesOnlyVisible(cleo);
  await tileAction(ada, 'green', 'spotlight');
  await bothShowLarge('green');
}

/** Cleo votes and Ada sends a message just when their node fails. */
async function crash({ ada, bob, cleo, dan, asHost }) {
  await asHost('PATCH', '', { waiting_room_enabled: true });
  await knock(dan, 'Dan');
  await eventually('there was a sound for Dan, too', ada, () => window.tones === 4);
  await asHost('PUT', '/waiting-room/message', { message: 'Two more minutes' });
  await shows(dan, 'waiting-message', 'Two more minutes');
  await Promise.all([openPanel(ada, 'chat'), openPanel(cleo, 'activities')]);
  await chatField(ada).fill('from the other side');
  await cleo.getByLabel('Friday').click();

  await moves(ada, 'Ada', () => moves(cleo, 'Cleo', async () => {
    await shared.cluster.kill(3);
    await Promise.all([ada.keyboard.press('Enter'), cleo.getByTestId('submit-vote').click(), say(bob, 'still there?')]);
  }));
  await shared.cluster.untilElected(1);
  await cleo.getByTestId('counted').waitFor();
}

async function layoutContinues({ ada, cleo }) {
  await closePanel(cleo);
  await showsLarge(cleo, 'Cleo', ['green']);
  await receivesOnlyVisible(cleo);
  await pressShortcut(ada, CHORDS.screen);
  await ada.getByTestId('sharing').waitFor();
  await showsOnly(cleo, 'Cleo', ["Ada's screen", 'green', 'You']);
  await receivesOnlyVisible(cleo);
  await ada.getByTestId('stop-sharing').click();
  await showsLarge(cleo, 'Cleo', ['green']);
  await hasShown(ada, 'announcements', "You're no longer sharing your screen.");
}

async function messagesArriveOnce({ ada, bob, fay }) {
  const [atAda, atBob, atFay] = await Promise.all([ada, bob, fay].map(async (page) => {
    await openPanel(page, 'chat');
    for (const words of ['from the other side', 'still there?']) await shows(page, 'message', words);
    await page.getByTestId('outgoing').waitFor({ state: 'detached' });
    return page.locator('[data-testid=message] .text p').allTextContents();
  }));
  assert.deepEqual(atAda.toSorted(), ['from the other side', 'hello', 'still there?']);
  for (const messages of [atBob, atFay]) assert.deepEqual(messages, ['hello', 'psst', ...atAda.slice(1)]);
}

async function votesCountOnce({ ada, bob, cleo }) {
  await Promise.all([ada, bob, cleo].map((page) => openPanel(page, 'activities')));
  await shows(ada, 'voters', '2 people voted');
  assert.equal(await ada.getByTestId('poll').getAttribute('data-status'), 'open');
  await bob.getByTestId('change-vote').click();
  await vote(bob, 'Which day?', 'Friday');
  await bob.getByTestId('counted').waitFor();
  await vote(ada, 'Which day?', 'Monday');
  await shows(ada, 'voters', '3 people voted');
  await ada.getByTestId('close-poll').press('Enter');
  await hasFocus(ada, '[data-testid=poll][data-status=closed]');
  for (const page of [bob, cleo]) {
    await shows(page, 'voters', '3 people voted');
    assert.deepEqual(await page.getByTestId('result').allTextContents(), ['1 vote, 33%', '0 votes, 0%', '2 votes, 67%']);
  }
}

async function handsAndWaitingRoomRemain({ ada, bob, dan, fay }) {
  await showHands([ada, bob, fay], 'Cleo,Bob');
  await pressShortcut(bob, CHORDS.hand);
  await showHands([ada, bob, fay], 'Cleo');
  await shows(ada, 'waiting-room', 'Dan');
  await shows(dan, 'waiting-message', 'Two more minutes');
  await ada.getByRole('button', { name: 'Admit Dan' }).click();
  await isInCall(dan, 'Dan');
}

/** Bob stands in, because he is the only other one who has signed in. */
async function actingHost({ ada, bob, fay, urls }) {
  await showsRoles(fay, 'Host');
  await leave(ada);
  await Promise.all([hasShown(bob, 'notices', "You're the acting host"), hasShown(fay, 'notices', 'Bob (Guest) is the acting host')]);
  await showsRoles(fay, 'Co-host');
  await openPanel(bob, 'chat');
  await (await openActions(bob, 'from the other side')).getByTestId('delete').waitFor();
  await openPanel(bob, 'host');
  await bob.getByRole('switch', { name: 'Waiting room', exact: true, checked: true, disabled: true }).waitFor();
  await ada.goto(urls[0]);
  await join(ada, 'Ada');
  await hasShown(fay, 'notices', 'The host is back');
  await showsRoles(fay, 'Host');
}

test("a meeting keeps its layout, chat, votes, hands and waiting room when the host's node is killed", { timeout: 600_000 }, async (t) => {
  const { browser, cluster } = shared;
  const origins = cluster.nodes.map(({ origin }) => origin);
  const [{ token }, { token: bobs }] = await Promise.all(['Ada', 'Bob'].map((name) => post(origins[0], '/api/auth/guest', { name })));
  const { id } = await post(origins[0], '/api/meeting', { meeting_name: 'Tomorrow', meeting_start_time: new Date(Date.now() + DAY_MS), guests_allowed: true }, token);
  const urls = origins.map((origin) => `${origin}/m/${id}`);
  const pages = {
    ada: await visit(browser, urls[2], { prepare: (page) => Promise.all([signedIn(token)(page), drawnScreen(page), page.addInitScript(countTones)]) }),
    bob: await visit(browser, urls[0], { prepare: signedIn(bobs) }),
    cleo: await visit(browser, urls[2], { devices: false, viewport: PHONE, scale: 1, isPhone: true }),
    dan: await visit(browser, urls[2], { devices: false }),
    fay: await visit(browser, urls[1], { devices: false }),
  };
  const meeting = { ...pages, urls, asHost: (method, path, body = {}) => ask(method, origins[0], `/api/meeting/${id}${path}`, { body, token }) };
  const run = async (...parts) => {
    for (const part of parts) {
      const began = performance.now();
      await part(meeting);
      t.diagnostic(`${part.name}: ${((performance.now() - began) / 1000).toFixed(1)} s`);
    }
  };

  await run(waitForStart, admitMuteAndPause, deviceShortcuts, phoneControls, handsPollAndChat);
  // Small windows have few tiles, so Bob and Fay spend little CPU time on the crowd's videos.
  const resize = (size) => Promise.all([pages.bob, pages.fay].map((page) => page.setViewportSize(size)));
  const desktop = pages.bob.viewportSize();
  await resize({ width: 560, height: 300 });
  meeting.speakers = await crowd(id, Object.fromEntries(CROWD.map((name, index) => [name, origins[index % 2]])));
  t.after(meeting.speakers.close);
  await run(speakersAndSpotlight, crash, layoutContinues);
  await meeting.speakers.close();
  await resize(desktop);
  await run(messagesArriveOnce, votesCountOnce, handsAndWaitingRoomRemain, actingHost);
  assert.deepEqual(Object.values(pages).flatMap(({ faults }) => faults), []);
});
