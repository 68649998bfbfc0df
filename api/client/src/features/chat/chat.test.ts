import { afterEach, beforeEach, describe, expect, it } from 'vitest';

import { Meeting } from '../../meeting';
import type { Member } from '../../protocol/messages';
import { FakeSocket, joins } from '../../testing/fake-socket';
import { waitFor } from '../../testing/wait';
import { Chat } from './chat';
import { FakeChat } from './fake-chat';

let server: FakeChat;
let meeting: Meeting;
let chat: Chat;

beforeEach(() => {
  FakeSocket.reset();
  server = new FakeChat();
  meeting = new Meeting('http://proxy/m/meeting_1', { media: false, WebSocket: FakeSocket, fetch: server.fetch });
  chat = new Chat(meeting);
});
afterEach(() => {
  chat.dispose();
  meeting.dispose();
});

const texts = (): string[] => chat.messages.map(({ message }) => message);
const join = async (): Promise<void> => {
  await meeting.join({ name: 'Me' });
  await waitFor(() => expect(chat.isLoaded).toBe(true));
};

it('loads the newest messages, and older ones on demand', async () => {
  for (let number = 1; number <= 120; number++) server.say('ada', String(number));
  await join();
  expect([texts()[0], texts().length, chat.hasOlder, chat.unread.length]).toEqual(['71', 50, true, 0]);
  await chat.loadOlder();
  await chat.loadOlder();
  expect([texts()[0], texts().length, chat.hasOlder]).toEqual(['1', 120, false]);
});

it('works without the archives of earlier occurrences, and loads them later', async () => {
  server.say('ada', 'last week');
  server.unreadable = 1;
  await join();
  expect([texts(), chat.hasOlder]).toEqual([[], true]);
  await chat.loadOlder();
  expect([texts(), chat.hasOlder]).toEqual([['last week'], false]);
});

/** Moves us into a breakout room, or back to the main room. */
function enter(room: string | undefined): void {
  const member: Member = {
    id: 'me',
    name: 'me',
    role: 'attendee',
    tracks: [],
    ...(room !== undefined && { breakout_room: room }),
  };
  server.room = room ?? 'main';
  FakeSocket.all[0]?.push({ type: 'roster', revision: ++server.revision, changes: [{ change: 'set', member }] });
}

it('has other messages in each breakout room, and knows what was not read in the main one', async () => {
  server.say('ada', 'all');
  await join();
  const inMainRoom = server.messages;
  server.messages = [];
  enter('ideas');
  expect(texts()).toEqual([]);
  await waitFor(() => expect(chat.isLoaded).toBe(true));
  server.say('ada', 'ideas');
  expect([texts(), chat.unread.length]).toEqual([['ideas'], 1]);
  server.messages = inMainRoom;
  server.say('ada', 'missed', false);
  enter(undefined);
  await waitFor(() => expect(texts()).toEqual(['all', 'missed']));
  expect(chat.unread.map(({ message }) => message)).toEqual(['missed']);
});

it('sends nothing to the people in another room than the one in which it was written', async () => {
  await join();
  enter('ideas');
  await waitFor(() => expect(chat.isLoaded).toBe(true));
  // We don't know yet that the rooms have closed.
  server.room = 'main';
  await expect(chat.send('between us')).rejects.toMatchObject({ code: 'ROOM_CHANGED' });
  expect([server.messages, chat.outgoing.length]).toEqual([[], 1]);
  enter(undefined);
  await waitFor(() => expect(chat.isLoaded).toBe(true));
  await chat.retry(chat.outgoing[0]?.key ?? '');
  expect([texts(), chat.outgoing]).toEqual([['between us'], []]);
});

it('shows what it has sent only in the room that has it', async () => {
  await join();
  server.meanwhile = () => {
    server.messages = [];
    enter('ideas');
    return waitFor(() => expect(chat.isLoaded).toBe(true));
  };
  await chat.send('all');
  expect([chat.isLoaded, texts()]).toEqual([true, []]);
});

describe('older messages', () => {
  let ids: string[];
  beforeEach(async () => {
    ids = Array.from({ length: 60 }, (_, index) => server.say('ada', String(index + 1)));
    await join();
  });
  const edit = (number: number, isPushed: boolean): void =>
    server.edit(ids[number - 1] ?? '', `${String(number)}!`, isPushed);

  it('include what changes while they are loaded', async () => {
    server.meanwhile = () => [1, 60].forEach((number) => edit(number, true));
    await chat.loadOlder();
    expect([texts()[0], texts()[1], texts().at(-1)]).toEqual(['1!', '2', '60!']);
  });

  it('include what changes while we move to another node', async () => {
    server.meanwhile = async () => {
      edit(1, false);
      FakeSocket.all[0]?.reset();
      await waitFor(() => expect(server.requests.join()).toContain('since='));
    };
    await chat.loadOlder();
    expect([texts()[0], texts()[1], texts().length]).toEqual(['1!', '2', 60]);
  });

  it('are requested once we know what has changed while we moved to another node', async () => {
    let older: Promise<void> | undefined;
    let requests: string[] = [];
    server.meanwhile = () => {
      older = chat.loadOlder();
      requests = [...server.requests];
    };
    FakeSocket.all[0]?.reset();
    await waitFor(() => expect(requests.at(-1)).toContain('since='));
    await older;
    expect([texts()[0], texts().length]).toEqual(['1', 60]);
  });

  it('include a quoted one that is deleted while it is loaded', async () => {
    const id = ids[0] ?? '';
    server.meanwhile = () =>
      FakeSocket.all[0]?.push({
        type: 'message_changed',
        id,
        revision: 1000,
        sequence: 2,
        participant_id: 'ada',
        participant_name: 'Somebody',
        message: '',
        timestamp: '',
        deleted_by: 'sender',
      });
    expect(chat.original(id)).toBeUndefined();
    await waitFor(() =>
      expect(chat.original(id)).toMatchObject({ message: '', participant_name: 'Somebody', deleted_by: 'sender' }),
    );
  });
});

it('has every message once and in order after a change of the node', async () => {
  server.say('ada', 'one');
  await join();
  const edited = server.say('ada', 'two');
  FakeSocket.all[0]?.reset();
  // The next messages are not pushed, except for the last, which both nodes push.
  server.say('ada', 'three', false);
  server.edit(edited, 'two!');
  await waitFor(() => expect(joins()).toHaveLength(2));
  await waitFor(() => expect(texts()).toEqual(['one', 'two!', 'three']));
  server.say('ada', 'four');
  expect(texts()).toEqual(['one', 'two!', 'three', 'four']);
  expect(chat.unread.map(({ message }) => message)).toEqual(['two!', 'three', 'four']);
  chat.markRead();
  expect(chat.unread).toEqual([]);
});

it('loads what was written during a long outage once we are in the roster again', async () => {
  await join();
  server.say('ada', 'missed', false);
  const hidden = server.messages.splice(0);
  server.say('ada', 'readable', false);
  FakeSocket.members = ['ada'];
  FakeSocket.all[0]?.reset();
  await waitFor(() => expect(texts()).toEqual(['readable']));
  server.messages.unshift(...hidden);
  const member: Member = { id: 'me', name: 'me', role: 'attendee', tracks: [] };
  const revision = ++server.revision;
  for (const socket of FakeSocket.all) socket.push({ type: 'roster', revision, changes: [{ change: 'set', member }] });
  await waitFor(() => expect(texts()).toEqual(['missed', 'readable']));
});

it('keeps what is pushed while messages are loaded, also if that fails at first', async () => {
  server.say('ada', 'one');
  server.failures = ['lost', 503];
  await meeting.join({ name: 'Me' });
  server.say('ada', 'two');
  expect(texts()).toEqual([]);
  await waitFor(() => expect(texts()).toEqual(['one', 'two']));
});

it('stores a message once although its answer was lost', async () => {
  await join();
  server.failures = ['unheard'];
  const sent = chat.send('hello');
  expect(chat.outgoing.map(({ text }) => text)).toEqual(['hello']);
  await sent;
  expect([texts(), chat.outgoing, server.messages.length]).toEqual([['hello'], [], 1]);
  expect(chat.unread).toEqual([]);
});

it('keeps a refused message, to be sent again or discarded', async () => {
  await join();
  server.failures = [429];
  const [refused, next] = [chat.send('first'), chat.send('second')];
  await expect(refused).rejects.toMatchObject({ status: 429 });
  await next;
  expect([texts(), chat.outgoing.map(({ text, error }) => [text, error?.code])]).toEqual([
    ['second'],
    [['first', 'HTTP_429']],
  ]);
  await chat.retry(chat.outgoing[0]?.key ?? '');
  expect([texts(), chat.outgoing]).toEqual([['second', 'first'], []]);
});

it('counts reactions as the server does, and remembers our own', async () => {
  const id = server.say('ada', 'lunch?');
  await join();
  await chat.react(id, '👍');
  FakeSocket.all[0]?.push({ type: 'message_reactions', id, revision: 100, reactions: [{ reaction: '👍', count: 2 }] });
  expect(chat.messages[0]).toMatchObject({ reactions: [{ reaction: '👍', count: 2 }], mine: ['👍'] });
  FakeSocket.all[0]?.push({
    type: 'message_changed',
    id,
    revision: 101,
    sequence: 2,
    participant_id: 'ada',
    participant_name: 'ada',
    message: '',
    timestamp: '',
    deleted_by: 'sender',
  });
  expect(chat.messages[0]).toMatchObject({ reactions: [], mine: [], deleted_by: 'sender' });
});

it('forgets who is typing when their message arrives', async () => {
  await join();
  FakeSocket.all[0]?.push({ type: 'typing', participant: 'ada', active: true });
  expect(chat.typing).toEqual(['ada']);
  server.say('ada', 'hello');
  expect(chat.typing).toEqual([]);
  for (let key = 0; key < 5; key++) chat.notifyTyping();
  const told = FakeSocket.all[0]?.received.filter(({ type }) => type === 'typing');
  expect(told, 'not for each key').toHaveLength(1);
});
