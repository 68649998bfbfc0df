// Typed text never turns anything on, wherever it lands.
import { fireEvent, screen } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { FakeSocket } from '../../../client/src/testing/fake-socket';
import type { Call } from '../call/call.svelte';
import { DIALOGS } from '../call/dialogs';
import { joinAs, MEETING, setSettings } from '../testing/call';
import { chord, click, hasFocus, isGone, shows, textsOf, user, valueOf } from '../testing/page';
import { server } from '../testing/server';

/** Returns what the page has done from now on that others would notice. */
function watch(call: Call): () => string[] {
  const done: string[] = [];
  const note = (what: string) => (): Promise<void> => Promise.resolve(void done.push(what));
  for (const method of ['setMic', 'setCamera', 'shareScreen'] as const)
    vi.spyOn(call.devices, method).mockImplementation(note(method));
  for (const method of ['raiseHand', 'react', 'setAttributes'] as const)
    vi.spyOn(call.meeting, method).mockImplementation(note(method));
  vi.spyOn(call.chat.client, 'notifyTyping').mockImplementation(() => void done.push('chat'));
  return () => [...done.splice(0), ...(call.isRealTimeTextOpen ? ['real-time text'] : [])];
}

it.each([...'abcdefghijklmnopqrstuvwxyz1567?'])('does nothing public for "%s", spaces and Enter', async (key) => {
  const call = await joinAs('host');
  await Promise.all([DIALOGS.recording.code.load(), DIALOGS.whiteboards.code.load(), DIALOGS.shortcuts.code.load()]);
  const done = watch(call);
  server.respond(`GET ${MEETING}/planned-groups`, { groups: [] });
  server.respond(`GET ${MEETING}/captions`, { captions: [] });
  // A request that a test doesn't expect fails it too.
  await user.keyboard(`${key}   x{Enter}{Enter}`);
  expect(done()).toEqual([]);
});

it('has a chord for all that others notice', async () => {
  const call = await joinAs('attendee');
  const done = watch(call);
  await user.keyboard('{Control>}de{/Control}');
  for (const digit of [1, 6, 7, 5]) await chord(digit);
  expect(new Set(done())).toEqual(
    new Set(['setMic', 'setCamera', 'raiseHand', 'shareScreen', 'setAttributes', 'real-time text']),
  );
});

it('takes no character that is typed with AltGr for a chord', async () => {
  const done = watch(await joinAs('attendee'));
  for (const [key, code] of [
    ['€', 'KeyE'],
    ['đ', 'KeyD'],
    ['¡', 'Digit1'],
    ['‰', 'Digit5'],
  ])
    for (const shiftKey of [false, true])
      await fireEvent.keyDown(document.body, { key, code, shiftKey, ctrlKey: true, altKey: true });
  expect(done()).toEqual([]);
});

it.each(['mic', 'camera', 'hand'])('presses "%s" by key only if the keyboard has chosen it', async (button) => {
  const done = watch(await joinAs('attendee'));
  await click(button);
  expect(done()).toHaveLength(1);
  await user.keyboard(' {Enter}pp {Enter}');
  await hasFocus(button);
  expect(done()).toEqual([]);
  await user.keyboard('{Tab}{Shift>}{Tab}{/Shift} {Enter}');
  expect(done()).toHaveLength(2);
  await user.keyboard('x {Enter}');
  expect(done()).toEqual([]);
});

it('talks only while the space bar is held', async () => {
  const call = await joinAs('attendee');
  Object.defineProperties(call.devices.media, { microphone: { value: {} }, micOn: { value: false } });
  const setMic = vi.spyOn(call.devices, 'setMic').mockResolvedValue();
  const press = (type: string, key: string): boolean =>
    document.body.dispatchEvent(new KeyboardEvent(type, { key, bubbles: true }));
  press('keydown', ' ');
  press('keyup', ' ');
  // Fast typists press the next key before they release the last one.
  press('keydown', ' ');
  press('keydown', 'x');
  await vi.advanceTimersByTimeAsync(1000);
  expect(setMic.mock.calls).toEqual([]);
  press('keydown', ' ');
  await vi.advanceTimersByTimeAsync(500);
  press('keyup', ' ');
  expect(setMic.mock.calls).toEqual([[true], [false]]);
});

it.each(['hand', 'chat-messages'])('continues a private message after a click on "%s"', async (other) => {
  const call = await joinAs('attendee');
  call.chat.writeTo('ada');
  await hasFocus('chat-field');
  await user.keyboard('Between us:');
  await click(other);
  await user.keyboard(' you should know{Enter}');
  const sent = await server.received(`POST ${MEETING}/chat`);
  expect(sent).toMatchObject({ message: 'Between us: you should know', to: 'ada' });
});

it.each([
  ['chat', ['open-chat', 'chat-field']],
  ['ask', ['open-activities', 'tab-questions', 'question-text']],
] as const)('keeps the field, its text and its focus while "%s" is denied', async (permission, steps) => {
  const call = await joinAs('attendee');
  await click(...steps);
  const [field, panel] = [steps.at(-1) ?? '', call.openPanel];
  await user.keyboard('I would h');
  await setSettings({ denied: [permission] });
  await user.keyboard('ave more{Enter}');
  await hasFocus(field);
  expect([await valueOf(field), call.openPanel]).toEqual(['I would h', panel]);
  await setSettings({});
  await user.keyboard('ope');
  expect(await valueOf(field)).toBe('I would hope');
});

it("leaves the focus where it is when the chat's lock ends", async () => {
  await joinAs('attendee');
  await setSettings({ denied: ['chat'] });
  await click('open-chat');
  await chord(5);
  await hasFocus('real-time-field');
  await setSettings({});
  await screen.findByTestId('chat-field');
  await user.keyboard('hi');
  expect([await valueOf('real-time-field'), await valueOf('chat-field')]).toEqual(['hi', '']);
});

it('goes back and forth between the chat and real-time text, and closes only what has the focus', async () => {
  await joinAs('attendee');
  for (const [digit, field] of [
    [5, 'real-time-field'],
    [2, 'chat-field'],
    [5, 'real-time-field'],
    [2, 'chat-field'],
  ] as const) {
    await chord(digit);
    await hasFocus(field);
  }
  await chord(2);
  await isGone('panel-chat');
  await user.keyboard('us');
  expect(FakeSocket.all.flatMap(({ received }) => received).map(({ type }) => type)).not.toContain('real_time_text');
  await chord(5);
  await hasFocus('real-time-field');
  await chord(5);
  await isGone('real-time-text');
});

it("reaches the chat's field from a dialog, and from a chat that C has opened", async () => {
  await joinAs('attendee');
  await user.keyboard('c?');
  await shows('shortcuts-dialog', 'Ctrl + Shift + 6');
  await chord(2);
  await hasFocus('chat-field');
  expect(textsOf('shortcuts-dialog')).toEqual([]);
});

it('keeps an edit out of the draft across a reload, and another person out of both', async () => {
  const { chat, meeting } = await joinAs('attendee');
  chat.draft = 'Hello all';
  chat.edit({ message: 'Between us', to: 'ada', mentions: [] } as unknown as Parameters<typeof chat.edit>[0]);
  for (const [participant, draft] of [
    ['me', 'Hello all'],
    ['other', ''],
  ]) {
    dispatchEvent(new Event('pagehide'));
    [chat.editing, chat.draft] = [undefined, ''];
    meeting.participantId = participant;
    chat.keepAcrossReload()();
    expect(chat.draft).toBe(draft);
  }
});
