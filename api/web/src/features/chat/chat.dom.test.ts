import type { ChatMessage } from '@plenary/client';
import { screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { joinAs, MEETING, push, setMember, setSettings, STARTED_AT } from '../../testing/call';
import { click, clickRole, fill, isGone, press, shows, textsOf, user, valueOf } from '../../testing/page';
import { server } from '../../testing/server';

const SEND = `POST ${MEETING}/chat`;
const HELLO = {
  id: 'msg_1',
  participant_id: 'ada',
  participant_name: 'Ada',
  message: 'hello',
  timestamp: STARTED_AT,
  sequence: 2,
  revision: 2,
};
const OWN = { participant_id: 'me', participant_name: 'Me' };

const receive = (fields: Partial<ChatMessage> = {}) => push({ type: 'message', ...HELLO, ...fields });
const offered = () => ['reply', 'edit', 'delete'].filter((action) => screen.queryByTestId(action) !== null);

it('sends with Enter, and starts a new line with Shift+Enter', async () => {
  await joinAs('attendee');
  await user.keyboard('c');
  await press('chat-field', 'one{Shift>}{Enter}{/Shift}two{Enter}');
  expect(await server.received(SEND)).toEqual({ message: 'one\ntwo', mentions: [], room: 'main' });
  expect(await valueOf('chat-field')).toBe('');
});

it("doesn't ask those who may not write to say hello", async () => {
  await joinAs('attendee');
  await setSettings({ denied: ['chat'] });
  await click('open-chat');
  await screen.findByText('No messages yet.');
});

it('shows a message to all rooms in full, until the rooms close', async () => {
  await joinAs('attendee');
  const rooms = [{ id: 'room', name: 'Room' }];
  await push({ type: 'breakout_rooms', rooms, open: true });
  await receive({ to_all_rooms: true });
  await shows('notices', 'hello');
  expect(screen.getByTestId('notices').closest('.whole')).not.toBeNull();
  await push({ type: 'breakout_rooms', rooms });
  expect(textsOf('notices', '.banner')).toEqual([]);
});

it('announces an unread message, and shows its links and emphasis but no HTML', async () => {
  await joinAs('attendee');
  await receive({ message: 'Good <b>morning</b>, see https://example.org/a\nand **more**' });
  await shows('notices', 'Good <b>morning</b>');
  await clickRole('button', 'Chat (1 new)');
  await screen.findByTestId('new-messages');
  await screen.findByRole('button', { name: 'Chat' });
  expect(textsOf('message', '.text p')).toEqual(['Good <b>morning</b>, see https://example.org/a\nand more']);
  expect(textsOf('message', 'p strong')).toEqual(['more']);
  const { href, rel } = screen.getByRole<HTMLAnchorElement>('link', { name: 'https://example.org/a' });
  expect([href, rel]).toEqual(['https://example.org/a', 'noopener noreferrer nofollow']);
});

it('shows who is typing, and replies to their message with a mention', async () => {
  await joinAs('attendee');
  await click('open-chat');
  await push({ type: 'typing', participant: 'ada', active: true });
  expect(textsOf('typing')).toEqual(['Ada is typing…']);
  await receive();
  await shows('chat-announcement', 'Ada: hello');
  await click('message-more', 'reply');
  await user.keyboard('@ad');
  await shows('mentions', 'Ada');
  await user.keyboard('{Enter}hi{Enter}');
  const reply = { message: '@Ada hi', reply_to: 'msg_1', mentions: ['ada'] };
  expect(await server.received(SEND)).toMatchObject(reply);
  await receive({ ...reply, ...OWN, id: 'msg_2', sequence: 3, revision: 3 });
  expect(textsOf('quote')).toEqual(['Ada hello']);
});

it('reacts to a message, edits it, and deletes it after a confirmation', async () => {
  await joinAs('attendee');
  await receive(OWN);
  await click('open-chat');
  await push({ type: 'message_reactions', id: 'msg_1', revision: 3, reactions: [{ reaction: '👍', count: 1 }] });
  await clickRole('button', '👍 1');
  await server.received(`PUT ${MEETING}/chat/msg_1/reactions/👍`);
  await push({ type: 'message_reactions', id: 'msg_1', revision: 4, reactions: [{ reaction: '👍', count: 2 }] });
  await screen.findByRole('button', { name: '👍 2' });

  await click('message-more', 'edit');
  await fill({ 'chat-field': 'hello all' });
  await click('send');
  expect(await server.received(`PATCH ${MEETING}/chat/msg_1`)).toEqual({ message: 'hello all', mentions: [] });
  await click('message-more', 'delete');
  server.checkNothingElse();
  await click('confirm-delete');
  await server.received(`DELETE ${MEETING}/chat/msg_1`);
});

it('addresses and mentions the chosen one of two people with the same name', async () => {
  await joinAs('attendee');
  await setMember('Ada', { id: 'second' });
  await click('open-chat', 'recipient');
  await clickRole('option', /Ada \(2\)/u);
  await press('chat-field', 'psst{Enter}');
  expect(await server.received(SEND)).toMatchObject({ message: 'psst', to: 'second' });
  await click('recipient');
  await clickRole('option', /Everyone/u);
  await press('chat-field', '@ada');
  await shows('mentions', 'Ada (2)');
  await user.keyboard('{ArrowDown}{Enter}go{Enter}');
  expect(await server.received(SEND)).toEqual({
    message: expect.stringMatching(/^@Ada.* go$/u),
    mentions: ['second'],
    room: 'main',
  });
});

it('highlights a mention of the user, but not of someone with the same name', async () => {
  await joinAs('attendee');
  await setMember('Me', { id: 'namesake' });
  await click('open-chat');
  await receive({ message: '@Me first', mentions: ['namesake'] });
  await receive({ message: '@Me second', mentions: ['me'], id: 'msg_2', sequence: 3, revision: 3 });
  expect(textsOf('chat-messages', '.mention p')).toEqual(['@Me second']);
});

it('reports a message that is refused after the panel was closed, and sends it again', async () => {
  await joinAs('attendee');
  await click('open-chat');
  server.refuse(
    SEND,
    403,
    isGone('panel-chat').then(() => ({ code: 'ACCESS_DENIED' })),
  );
  await press('chat-field', 'hi{Enter}');
  await server.received(SEND);
  await click('close-panel');
  await clickRole('button', /Message not sent/u);
  server.respond(SEND, {});
  await click('send-again');
  expect(await server.received(SEND)).toMatchObject({ message: 'hi' });
  await isGone('outgoing');
});

it('only lets attendees delete their messages once they may not write', async () => {
  await joinAs('attendee');
  await receive(OWN);
  await setSettings({ denied: ['chat'] });
  await click('open-chat', 'message-more');
  await shows('chat-denied', "doesn't let attendees send chat");
  expect(offered()).toEqual(['delete']);
});

it('lets an acting host delete a message of this occurrence', async () => {
  await joinAs('attendee');
  await receive();
  await click('open-chat', 'message-more');
  expect(offered()).toEqual(['reply']);
  await setMember('Me', { role: 'co_host', acting_host: true });
  await waitFor(() => expect(offered()).toEqual(['reply', 'delete']));
});

it('removes the text and the name of an erased person', async () => {
  await joinAs('host');
  await receive();
  await click('open-chat');
  await shows('message', 'Ada');
  await push({ type: 'roster', revision: 10, changes: [{ change: 'left', id: 'ada' }] });
  await push({
    type: 'message_changed',
    ...HELLO,
    revision: 10,
    message: '',
    participant_name: 'Somebody',
    deleted_by: 'sender',
  });
  expect(textsOf('message', '.deleted')).toEqual(['Message deleted']);
  expect(textsOf('message').join()).not.toMatch(/Ada|hello/u);
});
