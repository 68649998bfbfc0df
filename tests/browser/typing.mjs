// Bo, who is muted, types random sentences while the field is locked, replaced or closed under his fingers. Nothing may
// start to transmit, and Cy may get nothing of what is private. TYPING_SEED chooses other sentences and another order.
import assert from 'node:assert/strict';
import { test } from 'node:test';

import * as Y from 'yjs';

import { Chat, Meeting } from '../../api/client/dist/plenary.js';
import { eventually, join, reload, until, visit } from './lib/browser.mjs';
import { launchFirefox } from './lib/firefox.mjs';
import { addInterface } from './lib/network.mjs';
import { setting } from './lib/numbers.mjs';
import { hasFocus } from './lib/panels.mjs';
import { post } from './lib/rest.mjs';
import { useCluster } from './lib/stage.mjs';
import { byId, click, says } from './lib/steps.mjs';

const SEED = setting('TYPING_SEED', 1);
/** Between them, they have every letter, and many end in one that opens something. */
const WORDS = 'you should know carl failed the exam i would have more to say and my quiz was so bad why? keep just 15 67 of'.split(' ');

addInterface();
const shared = useCluster(1);

const has = (page, selector) => page.evaluate((selector) => document.querySelector(selector) !== null, selector);
const isGone = (page, selector) => eventually(`${selector} is gone`, page, (selector) => document.querySelector(selector) === null, selector);

/** Private text is in capitals, so that any piece of it can be recognised. `permission` locks the field. */
const FIELDS = {
  'a private message': {
    isPrivate: true,
    permission: 'chat',
    lockNotice: 'chat-denied',
    async open({ bo }) {
      await click(bo, 'open-chat');
      await click(bo, 'recipient');
      await byId(bo, 'search-recipients').fill('Ada');
      await bo.keyboard.press('Enter');
      await hasFocus(bo, '[data-testid=chat-field]');
    },
  },
  'an unsent question': {
    isPrivate: true,
    permission: 'ask',
    lockNotice: 'questions-denied',
    async open({ bo }) {
      for (const id of ['open-activities', 'tab-questions', 'question-text']) await click(bo, id);
    },
  },
  'the notes': {
    permission: 'edit_notes',
    lockNotice: 'notes-read-only',
    async open({ bo }) {
      for (const id of ['notes-button', 'notes-editor']) await click(bo, id);
    },
  },
};

async function permit({ ada, bo }, { permission, lockNotice }, isAllowed) {
  await ada.hostControls.permit(permission, isAllowed);
  await (isAllowed ? isGone(bo, `[data-testid=${lockNotice}]`) : byId(bo, lockNotice).waitFor());
}

async function openRooms({ ada, cy, boId }, open) {
  await ada.rest('PATCH', 'breakout-rooms', { open });
  await until('Bo and Cy have moved', () => cy.participants.has(boId) && (cy.me.breakout_room !== undefined) === open);
}

/** Each happens in mid-sentence. What it returns undoes it. */
const MISHAPS = {
  async 'a lock'(call, field) {
    await permit(call, field, false);
    return () => call.ada.hostControls.permit(field.permission, true);
  },
  async 'a lock that ends'(call, field, typeOn) {
    await permit(call, field, false);
    await typeOn();
    await call.ada.hostControls.permit(field.permission, true);
  },
  async 'a change of room'(call) {
    await openRooms(call, true);
    return () => openRooms(call, false);
  },
  async 'a visit to the waiting room'({ ada, bo, boId }, _, typeOn) {
    await ada.rest('POST', 'waiting-room/move', { participant_ids: [boId] });
    await byId(bo, 'waiting').waitFor();
    await typeOn();
    await ada.hostControls.admit([boId]);
    await byId(bo, 'leave').waitFor();
  },
  'a reload': async ({ bo }) => void (await reload(bo, 'Bo')),
  'Escape': ({ bo }) => bo.keyboard.press('Escape'),
  'a click on Close': ({ bo }) => click(bo, 'close-panel'),
  'a click on the stage': ({ bo }) => click(bo, 'tile'),
  async 'muting by a click'({ bo, cy, boId, leaks }) {
    const before = leaks.length;
    for (const isOn of [true, false]) {
      await click(bo, 'mic');
      await until(`the microphone is ${isOn ? 'on' : 'off'}`, () => sourcesOf(cy.participants.get(boId)).includes('microphone') === isOn);
    }
    leaks.splice(before);
  },
};

const sourcesOf = (member) => (member?.tracks ?? []).filter(({ muted }) => !muted).map(({ source }) => source);

/** In the page: a headless browser may refuse to share a screen, so the attempt counts. */
function countScreens() {
  navigator.mediaDevices.getDisplayMedia = () => {
    sessionStorage.setItem('asked for a screen', 'yes');
    return Promise.reject(new DOMException('refused', 'NotAllowedError'));
  };
}

/** Ada, the host, and Cy use the client library. `leaks` gets all that Cy notices of Bo. */
async function meet(browser) {
  const { origin } = shared.cluster.nodes[0];
  const { token } = await post(origin, '/api/auth/guest', { name: 'Ada' });
  const { id } = await post(origin, '/api/meeting', { meeting_name: 'Class', meeting_type: 'instant', guests_allowed: true, features: { breakout_rooms_enabled: true } }, token);
  const url = `${origin}/m/${id}`;
  const [ada, cy] = [new Meeting(url, { token, media: false }), new Meeting(url, { media: false })];
  const chat = new Chat(cy);
  await ada.join({ name: 'Ada' });
  await cy.join({ name: 'Cy' });
  const bo = await visit(browser, url, { prepare: (page) => page.addInitScript(countScreens) });
  for (const device of ['mic', 'camera']) await click(bo, device);
  await join(bo, 'Bo');
  const boId = await bo.evaluate(() => window.plenary.debug().participant);
  const { rooms } = await ada.rest('POST', 'breakout-rooms', { rooms: ['Group'] });
  await ada.rest('POST', 'breakout-rooms/assign', { participant_ids: [boId, cy.participantId, ada.participantId], room_id: rooms[0].id });

  const leaks = [];
  const note = (what) => (push) => leaks.push(`${what}: ${JSON.stringify(push)}`);
  for (const type of ['real_time_text', 'reactions', 'typing']) cy.on(type, note(type));
  chat.on('received', (entry) => entry.participant_id === boId && note('message')(entry.message));
  cy.on('participants', () => {
    const member = cy.participants.get(boId);
    leaks.push(...sourcesOf(member), ...(member?.hand_raised_at ? ['hand'] : []), ...Object.keys(member?.attributes ?? {}));
  });
  return { ada, bo, boId, cy, leaks, notes: await cy.notes.open(Y) };
}

/** Closes what the text has opened. Bo's request then follows all that his typing has caused, and Cy gets its effect last. */
async function settle({ bo, boId, cy, leaks }) {
  await until('nothing is open', async () => {
    if (await has(bo, 'dialog[open], aside, [role=menu]')) await bo.keyboard.press('Escape');
    else return true;
  });
  await bo.evaluate(() => document.fullscreenElement && document.exitFullscreen());
  if (leaks.length > 0) return;
  for (const isRaised of [true, false]) {
    await click(bo, 'hand');
    await until('Cy sees the hand', () => (cy.participants.get(boId).hand_raised_at !== undefined) === isRaised);
    await byId(bo, 'hand', `[aria-label^=${isRaised ? 'Lower' : 'Raise'}]`).waitFor();
  }
  leaks.push(...leaks.splice(0).filter((leak) => leak !== 'hand'));
}

async function typeThrough(browser, typeOn) {
  let seed = SEED;
  const random = (limit) => Math.floor(((seed = (seed * 48_271) % 2_147_483_647) / 2_147_483_647) * limit);
  const sentence = () => Array.from({ length: 6 + random(4) }, () => WORDS[random(WORDS.length)]).join(' ');
  const call = await meet(browser);
  const { bo, leaks, notes } = call;
  const rounds = Object.keys(FIELDS).flatMap((field) => Object.keys(MISHAPS).map((mishap) => [field, mishap]));
  while (rounds.length > 0) {
    const [[name, mishap]] = rounds.splice(random(rounds.length), 1);
    const field = FIELDS[name];
    const typed = [];
    const type = async (text) => {
      typed.push(text);
      await typeOn(bo.keyboard, field.isPrivate ? text.toUpperCase() : text);
    };
    const text = `${sentence()} ${sentence()}\n`;
    const cut = 1 + random(12);
    await field.open(call);
    await type(text.slice(0, cut));
    const undo = await MISHAPS[mishap](call, field, () => type(sentence()));
    await type(text.slice(cut));
    await settle(call);
    if (/[A-Z]/u.test(notes.doc.getText('notes').toString())) leaks.push('the notes have private text');
    if (await bo.evaluate(() => sessionStorage.getItem('asked for a screen'))) leaks.push('screen');
    assert.deepEqual([...new Set(leaks)], [], `seed ${SEED}: ${mishap} in ${name}, typing ${JSON.stringify(typed)}: ${[...new Set(leaks)].join(', ')}`);
    await undo?.();
  }
  // The text has not merely been thrown away.
  await click(bo, 'open-chat');
  await says(bo, 'message', 'Ada');
  assert.deepEqual(bo.faults, []);
  await Promise.all([call.ada.leave(), call.cy.leave(), bo.context().close()]);
}

test('typing turns nothing on in Chromium', { timeout: 900_000 }, async () => {
  // Playwright's `type` releases a key only once the page has answered. On a busy machine, that would be a held key.
  await typeThrough(shared.browser, async (keyboard, text) => {
    for (const key of text) await Promise.all([keyboard.down(key), keyboard.up(key)]);
  });
});

test('typing turns nothing on in Firefox', { timeout: 900_000 }, async (t) => {
  const firefox = await launchFirefox();
  t.after(() => firefox.close());
  await typeThrough(firefox, (keyboard, text) => keyboard.type(text));
});
