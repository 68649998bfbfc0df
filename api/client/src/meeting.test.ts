import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { reconnectTimeoutMs } from './connection/backoff';
import { Meeting } from './meeting';
import type { Close } from './protocol/messages';
import { FakeSocket, fakeFetch, joins, requestsTo, type Frame } from './testing/fake-socket';
import { waitFor } from './testing/wait';

let meeting: Meeting;
let events: string[];
let ended: Close[];

beforeEach(async () => {
  FakeSocket.reset();
  meeting = new Meeting('http://proxy/m/meeting_1', { media: false, WebSocket: FakeSocket, fetch: fakeFetch });
  [events, ended] = [[], []];
  meeting.on('phase', (phase) => events.push(phase));
  meeting.on('arrived', ({ id }) => events.push(`${id} arrived`));
  meeting.on('left', ({ id }) => events.push(`${id} left`));
  meeting.on('ended', (close) => ended.push(close));
  await meeting.join({ name: 'Me' });
});
afterEach(() => meeting.dispose());

const requests = (node: number): string[] => requestsTo(node).map(({ type }) => type);
const standsBy = (node: number): Promise<void> => waitFor(() => expect(requests(node)).toContain('stand_by'));

it('continues at the node that stands by when its connection is reset, and nobody leaves', async () => {
  await standsBy(2);
  FakeSocket.all[0]?.reset();
  await waitFor(() => expect(joins()).toHaveLength(2));
  expect(joins()[1]).toMatchObject({ token: 'ticket of 1', resume: { session: 'session_1', tracks: [] } });
  await waitFor(() => expect(events).toEqual(['joining', 'ada arrived', 'live', 'reconnecting', 'live']));
  expect(requests(2), 'the connection that stood by is used').toEqual(['stand_by', 'join']);
  await standsBy(3);
});

it('moves when a node asks for it, and closes the present session only then', async () => {
  await standsBy(2);
  const [present, standby] = FakeSocket.all;
  standby?.push({ type: 'move', reason: 'node_down' });
  expect(present?.isClosed).toBe(false);
  await waitFor(() => expect(present?.isClosed).toBe(true));
  expect(requests(2)).toEqual(['stand_by', 'join']);
  expect(events).toEqual(['joining', 'ada arrived', 'live']);
});

it('joins anew at the node that stands by when it has been gone for too long', async () => {
  await standsBy(2);
  FakeSocket.all[0]?.push({ type: 'closed', code: 'PARTICIPANT_NOT_FOUND', message: '', rejoin: true });
  await waitFor(() => expect(joins()).toHaveLength(2));
  expect(requests(2)).toEqual(['stand_by', 'join']);
  expect(joins()[1]).toMatchObject({ token: 'token' });
});

it('joins with the rejoin token that it was given, and after a long interruption with the one that it has got', async () => {
  meeting.dispose();
  FakeSocket.reset();
  const tokens: (string | null)[] = [];
  const fetch = (_: string, init?: RequestInit): Promise<Response> => {
    tokens.push(new Headers(init?.headers).get('authorization'));
    return Promise.resolve(
      Response.json({ data: { access_token: 'token', participant_id: 'me', rejoin_token: 'latest' } }),
    );
  };
  meeting = new Meeting('http://proxy/m/meeting_1', { media: false, WebSocket: FakeSocket, fetch });
  await meeting.join({ name: 'Me', rejoinToken: 'given' });
  expect(meeting.rejoinToken).toBe('latest');
  FakeSocket.all[0]?.push({ type: 'closed', code: 'PARTICIPANT_NOT_FOUND', message: '', rejoin: true });
  await waitFor(() => expect(tokens).toEqual(['Bearer given', 'Bearer latest']));
});

it('ends when another tab has taken over, even if the server says so in place of an answer', async () => {
  await standsBy(2);
  FakeSocket.refusal = 'SESSION_REPLACED';
  FakeSocket.all[0]?.reset();
  await waitFor(() => expect(ended).toMatchObject([{ code: 'session_replaced' }]));
  expect(joins()).toHaveLength(2);
});

it('ends when the date of a series has ended during an interruption', async () => {
  await standsBy(2);
  FakeSocket.refusal = 'MEETING_NOT_LIVE';
  FakeSocket.all[0]?.reset();
  await waitFor(() => expect(ended).toMatchObject([{ code: 'meeting_ended', rejoin: false }]));
});

it('joins again when the server closes a session that it takes for continued', async () => {
  await standsBy(2);
  FakeSocket.all[0]?.push({ type: 'closed', code: 'session_continued', message: '', rejoin: true });
  await waitFor(() => expect(joins()).toHaveLength(2));
  expect(joins()[1]).toMatchObject({ token: 'ticket of 1', resume: { session: 'session_1' } });
  await waitFor(() => expect(meeting.phase).toBe('live'));
  expect(ended).toEqual([]);
});

it('does not reconnect after `session_replaced`', async () => {
  await standsBy(2);
  FakeSocket.all[0]?.push({ type: 'closed', code: 'session_replaced', message: '', rejoin: true });
  expect(ended).toMatchObject([{ code: 'session_replaced' }]);
  expect(FakeSocket.all.every(({ isClosed }) => isClosed)).toBe(true);
});

it('joins anew, but only once, when a join that it gave up may have replaced its session', async () => {
  await standsBy(2);
  FakeSocket.slow = { 2: 'join' };
  FakeSocket.all[0]?.reset();
  await waitFor(() => expect(requests(2)).toContain('join'));
  await vi.advanceTimersByTimeAsync(reconnectTimeoutMs(0, true));
  await waitFor(() => expect([joins().length, meeting.phase]).toEqual([3, 'live']));
  FakeSocket.slow = {};
  const replace = (): void => {
    const socket = FakeSocket.all.findLast(
      ({ received, isClosed }) => !isClosed && received.some(({ type }) => type === 'join'),
    );
    socket?.push({ type: 'closed', code: 'session_replaced', message: '', rejoin: false });
  };
  replace();
  await waitFor(() => expect([joins().length, meeting.phase]).toEqual([4, 'live']));
  expect(joins().filter((join) => 'resume' in join)).toHaveLength(2);
  expect(ended).toEqual([]);
  replace();
  expect(ended).toMatchObject([{ code: 'session_replaced' }]);
});

it('can be joined again as soon as the call has ended', async () => {
  meeting.on('ended', () => void meeting.join({ name: 'Me' }));
  FakeSocket.all[0]?.push({ type: 'closed', code: 'removed', message: '', rejoin: false });
  await waitFor(() => expect(joins()).toHaveLength(2));
  await waitFor(() => expect(meeting.phase).toBe('live'));
});

it('joins at the node that a busy one names, and where it came from if that one does not take the call', async () => {
  const joinsAfter = async (to: { node: number; url: string }): Promise<Frame[]> => {
    meeting.dispose();
    FakeSocket.reset();
    FakeSocket.to = to;
    await meeting.join({ name: 'Me' });
    return joins();
  };
  expect(await joinsAfter({ node: 2, url: 'http://two' })).toMatchObject([
    { token: 'token', redirect: true },
    { token: 'token' },
  ]);
  expect(requests(2)).toContain('join');
  expect((await joinsAfter({ node: 4, url: 'http://unreachable' })).map((frame) => 'redirect' in frame)).toEqual([
    true,
    false,
  ]);
  expect(
    requests(1).filter((type) => type === 'join'),
    'it takes the call after all',
  ).toHaveLength(2);
});

it('joins as the same participant as soon as there is room when a host has let us in', async () => {
  meeting.dispose();
  FakeSocket.reset();
  FakeSocket.slow = { 1: 'join' };
  const keys: (string | null)[] = [];
  const fetch = (_: string, init?: RequestInit): Promise<Response> => {
    keys.push(new Headers(init?.headers).get('idempotency-key'));
    if (keys.length === 2) FakeSocket.refusal = undefined;
    return fakeFetch();
  };
  meeting = new Meeting('http://proxy/m/meeting_1', { media: false, WebSocket: FakeSocket, fetch });
  const joined = meeting.join({ name: 'Me' });
  await waitFor(() => expect(joins()).toHaveLength(1));
  const [first] = FakeSocket.all;
  first?.push({ type: 'waiting', for: 'host' });
  Object.assign(FakeSocket, { refusal: 'NODE_FULL', slow: {} });
  first?.answer();
  await waitFor(() => expect(joins().length).toBeGreaterThan(1));
  expect(keys, 'it does not join anew').toHaveLength(1);
  FakeSocket.refusal = 'PARTICIPANT_NOT_FOUND';
  await joined;
  expect(meeting.phase).toBe('live');
  expect(new Set(keys).size, 'another participant, since the first one was gone').toBe(2);
});

it('goes on waiting at another node when its own one fails, with the same place in the waiting room', async () => {
  meeting.dispose();
  FakeSocket.reset();
  FakeSocket.slow = { 1: 'join' };
  const joined = meeting.join({ name: 'Me' });
  await waitFor(() => expect(joins()).toHaveLength(1));
  FakeSocket.all[0]?.push({ type: 'waiting', for: 'host', standbys: [{ node: 2, url: 'http://two' }] });
  FakeSocket.all[0]?.push({ type: 'token', access_token: 'newer token' });
  FakeSocket.all[0]?.reset();
  await joined;
  expect(joins().map((frame) => ('token' in frame ? frame.token : undefined))).toEqual(['token', 'newer token']);
  expect(requests(2)).toContain('join');
});
