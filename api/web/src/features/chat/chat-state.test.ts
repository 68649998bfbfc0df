import { ApiError, type Meeting } from '@plenary/client';
import { expect, it, vi } from 'vitest';

import { Notices } from '../../ui/notices.svelte';
import { ChatState } from './chat.svelte';
import { chatText } from './en';

/** A chat whose server responds to each message with the next of `answers`: an error, or success. */
function chatWith(answers: (Error | undefined)[]): {
  chat: ChatState;
  notices: Notices;
  panel: { isOpen: boolean };
  rest: ReturnType<typeof vi.fn>;
  enter: (room: string | undefined) => void;
} {
  const rest = vi.fn((method: string) => {
    const error = method === 'GET' ? undefined : answers.shift();
    return error === undefined
      ? Promise.resolve({ messages: [], total_messages: 0, revision: 1 })
      : Promise.reject(error);
  });
  const handlers: ((room: string | undefined) => void)[] = [];
  const on = (event: string, handler: (room: string | undefined) => void): (() => void) => {
    if (event === 'room') handlers.push(handler);
    return () => undefined;
  };
  const meeting = { on, participants: new Map(), participantId: 'me', rest } as unknown as Meeting;
  const [notices, panel] = [new Notices(), { isOpen: false }];
  const chat = new ChatState(meeting, notices, {
    isOpen: () => panel.isOpen,
    open: () => undefined,
    isShared: () => false,
    memberOf: () => undefined,
    nameOf: ({ name }) => name,
  });
  return { chat, notices, panel, rest, enter: (room) => handlers.forEach((handler) => handler(room)) };
}

const refusal = new ApiError(403, 'ACCESS_DENIED', 'no');

async function write(chat: ChatState, message: string): Promise<void> {
  chat.draft = message;
  await chat.submit();
}

it('tells of a message that could not be sent until it is sent or seen', async () => {
  const { chat, notices } = chatWith([refusal, undefined]);
  await write(chat, 'hello');
  expect(notices.shown).toMatchObject([
    { title: chatText.notSent, text: chatText.errors.ACCESS_DENIED, panel: 'chat', stays: true },
  ]);
  // Other notices don't displace the failure notice.
  for (let key = 0; key < 5; key++) notices.show({ key: String(key), title: '', text: '' });
  expect(notices.shown.map(({ key }) => key)).toEqual(['not-sent', '2', '3', '4']);
  await chat.client.retry(chat.failed[0]?.key ?? '');
  expect(notices.shown.map(({ key }) => key)).toEqual(['2', '3', '4']);
});

it('leaves it to the panel while that is open', async () => {
  const { chat, notices, panel } = chatWith([refusal]);
  panel.isOpen = true;
  await write(chat, 'hello');
  expect([chat.failed.length, notices.shown]).toEqual([1, []]);
});

it('sends what was begun in another room only to the people there', async () => {
  const { chat, rest, enter } = chatWith([]);
  const sent = (message: string, room: string): void =>
    expect(rest).toHaveBeenLastCalledWith(
      'POST',
      'chat',
      expect.objectContaining({ message, room }),
      expect.anything(),
    );
  enter('ideas');
  chat.draft = 'between u';
  enter(undefined);
  await write(chat, 'between us');
  sent('between us', 'ideas');
  await write(chat, 'hello');
  sent('hello', 'main');
  chat.draft = 'never mind';
  enter('ideas');
  chat.draft = '';
  await write(chat, 'hello');
  sent('hello', 'ideas');
  chat.client.dispose();
});
