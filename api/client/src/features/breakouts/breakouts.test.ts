import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { Meeting } from '../../meeting';
import type { BreakoutRooms, Member } from '../../protocol/messages';
import { fakeFetch, FakeSocket, joins } from '../../testing/fake-socket';
import { waitFor } from '../../testing/wait';
import { OPEN_SETTINGS } from '../moderation/hosts';
import { Breakouts } from './breakouts';

const ROOMS = [
  { id: 'r1', name: 'Ideas' },
  { id: 'r2', name: 'Risks' },
];

let meeting: Meeting;
let breakouts: Breakouts;
let requests: string[];
let moves: (string | undefined)[];
/** The error codes with which the server rejects the next requests. */
let refusals: string[];

beforeEach(async () => {
  FakeSocket.reset();
  [requests, moves, refusals] = [[], [], []];
  const fetch = (url: string, { method = 'GET', body }: RequestInit = {}): Promise<Response> => {
    requests.push(`${method} ${url.split('/meeting_1')[1] ?? ''} ${(body as string | undefined) ?? ''}`.trim());
    const refusal = refusals.shift();
    return refusal === undefined
      ? fakeFetch()
      : Promise.resolve(new Response(JSON.stringify({ code: refusal }), { status: 403 }));
  };
  meeting = new Meeting('http://proxy/m/meeting_1', { media: false, WebSocket: FakeSocket, fetch });
  breakouts = new Breakouts(meeting);
  breakouts.on('moved', (room) => moves.push(room?.name));
  await meeting.join({ name: 'Me' });
  requests = [];
});
afterEach(() => meeting.dispose());

const tell = (info: Partial<BreakoutRooms>): void =>
  FakeSocket.all[0]?.push({ type: 'breakout_rooms', rooms: ROOMS, ...info });
const set = (id: string, more: Partial<Member>): void => {
  const member: Member = { id, name: id, role: 'attendee', tracks: [], ...more };
  FakeSocket.all[0]?.push({ type: 'roster', revision: meeting.revision + 1, changes: [{ change: 'set', member }] });
};
const ids = (people: Iterable<Member>): string[] => [...people].map(({ id }) => id);

it('knows who is where, and shows only those in the same room', () => {
  const seen: string[] = [];
  meeting.on('left', ({ id }) => seen.push(`${id} left`));
  meeting.on('arrived', ({ id }) => seen.push(`${id} arrived`));
  tell({ open: true });
  set('ada', { breakout_room: 'r1', asked_for_help_at: '2026-01-01T10:00:00Z' });
  expect(ids(meeting.participants.values())).toEqual(['me']);
  expect([ids(breakouts.peopleIn('r1')), ids(breakouts.peopleIn(undefined)), ids(breakouts.helpRequests)]).toEqual([
    ['ada'],
    ['me'],
    ['ada'],
  ]);
  set('me', { breakout_room: 'r1', assigned_room: 'r1' });
  expect(ids(meeting.participants.values())).toEqual(['me', 'ada']);
  expect([breakouts.current?.name, breakouts.assigned?.name, seen, moves]).toEqual([
    'Ideas',
    'Ideas',
    ['ada left', 'ada arrived'],
    ['Ideas'],
  ]);
});

it('announces the room of somebody who joins later once its name is known', () => {
  set('me', { breakout_room: 'r2' });
  expect(moves).toEqual([]);
  tell({ open: true });
  set('me', {});
  expect(moves).toEqual(['Risks', undefined]);
});

it('lets people go where the hosts allow it', () => {
  const allowed = (): boolean[] => ['r1', 'r2', undefined].map((room) => breakouts.canEnter(room));
  tell({});
  expect(allowed(), 'closed').toEqual([false, false, false]);
  tell({ open: true });
  set('me', { assigned_room: 'r1' });
  expect(allowed()).toEqual([true, false, false]);
  set('me', { breakout_room: 'r1', assigned_room: 'r1' });
  expect(allowed()).toEqual([false, false, false]);
  tell({ open: true, participants_may_return: true, participants_choose: true });
  expect(allowed()).toEqual([false, true, true]);
  tell({ open: true });
  set('me', { role: 'host', breakout_room: 'r1' });
  expect(allowed()).toEqual([false, true, true]);
});

it('adds time to what is left', async () => {
  vi.useFakeTimers({ now: Date.parse('2026-01-01T10:00:00Z') });
  try {
    tell({ open: true, closes_at: '2026-01-01T10:00:30Z' });
    expect(breakouts.closesAt).toBe(Date.now() + 30_000);
    await breakouts.addTime(60);
    expect(requests).toEqual(['PATCH /breakout-rooms {"closes_in_seconds":90}']);
  } finally {
    vi.useRealTimers();
  }
});

it('allows breakout rooms in the meeting if that has none yet', async () => {
  await breakouts.create(['Ideas']);
  refusals = ['ACCESS_DENIED'];
  await breakouts.create(['Without the right']);
  tell({});
  await breakouts.create(['More']);
  const created = (name: string): string => `POST /breakout-rooms {"rooms":["${name}"]}`;
  const allowed = 'PATCH  {"features":{"breakout_rooms_enabled":true}}';
  expect(requests).toEqual([allowed, created('Ideas'), allowed, created('Without the right'), created('More')]);
});

it('forgets the rooms that another node does not have any more', async () => {
  tell({});
  FakeSocket.all[0]?.reset();
  await waitFor(() => expect(joins()).toHaveLength(2));
  await waitFor(() => expect(meeting.phase).toBe('live'));
  expect(breakouts.rooms).toEqual(ROOMS);
  for (const socket of FakeSocket.all) socket.push({ type: 'settings', ...OPEN_SETTINGS });
  expect(breakouts.rooms).toEqual([]);
});
