import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { Meeting } from '../meeting';
import { FakePeerConnection } from '../testing/fake-peer-connection';
import { FakeSocket, joins } from '../testing/fake-socket';
import { waitFor } from '../testing/wait';
import { ATTEMPT_TIMEOUT_MS, REDIRECT_TIMEOUT_MS } from './backoff';

let meeting: Meeting;
/** The responses to the next requests to join. */
let responses: (Response | Promise<Response>)[];

const granted = (more = {}): Response =>
  Response.json({ data: { access_token: 'token', participant_id: 'me', ...more } });
/** The requests up to the join, on each connection that had an offer or a join. */
const requests = (): string[] =>
  FakeSocket.all
    .map(({ node, received }) => [
      node,
      ...received.map(({ type }) => type).filter((type) => ['offer', 'join'].includes(type)),
    ])
    .filter(({ length }) => length > 1)
    .map((words) => words.join(' '));

beforeEach(() => {
  FakeSocket.reset();
  FakePeerConnection.all = [];
  vi.stubGlobal('RTCPeerConnection', FakePeerConnection);
  vi.stubGlobal('MediaStream', Object);
  responses = [];
  const fetch = (): Promise<Response> => Promise.resolve(responses.shift() ?? granted());
  meeting = new Meeting('http://proxy/m/meeting_1', { WebSocket: FakeSocket, fetch });
});
afterEach(() => {
  meeting.dispose();
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

it('an unprepared join waits for a slow password check', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  responses = [new Promise((resolve) => setTimeout(() => resolve(granted()), 2 * ATTEMPT_TIMEOUT_MS))];
  const joined = meeting.join({ name: 'Me', password: 'right' });
  await vi.advanceTimersByTimeAsync(2 * ATTEMPT_TIMEOUT_MS - 1);
  expect(FakeSocket.all).toEqual([]);
  await waitFor(() => expect(meeting.phase).toBe('live'));
  await joined;
});

it('reports blocked media if ICE fails before it has connected, but not afterwards', async () => {
  const problems: unknown[] = [];
  meeting.on('problem', (problem) => problems.push(problem));
  vi.spyOn(FakePeerConnection.prototype, 'setRemoteDescription').mockResolvedValueOnce();
  await meeting.join({ name: 'Me' });
  FakePeerConnection.all[0]?.change('failed');
  expect(problems).toEqual([{ code: 'NETWORK_BLOCKED' }]);
  await waitFor(() => expect([problems.at(-1), meeting.phase]).toEqual([undefined, 'live']));
  FakePeerConnection.all.at(-1)?.change('failed');
  expect(problems.filter((problem) => problem !== undefined)).toHaveLength(1);
});

describe('a prepared join', () => {
  it('sends no track before the node has admitted us, and needs no further offer', async () => {
    const track = Object.assign(new EventTarget(), { kind: 'audio' }) as MediaStreamTrack;
    await meeting.publish('microphone', track);
    await meeting.prepare();
    FakeSocket.slow = { 1: 'join' };
    const joined = meeting.join({ name: 'Me' });
    await waitFor(() => expect(requests()).toEqual(['1 offer join']));
    expect(FakePeerConnection.all.map(({ sent }) => sent)).toEqual([[]]);
    FakeSocket.all[0]?.answer();
    await joined;
    expect(requests()).toEqual(['1 offer join']);
    expect(FakePeerConnection.all.map(({ sent }) => sent)).toEqual([[track]]);
  });

  it('survives a wrong password', async () => {
    await meeting.prepare();
    responses = [Response.json({ code: 'INVALID_MEETING_PASSWORD' }, { status: 403 })];
    await expect(meeting.join({ name: 'Me' })).rejects.toMatchObject({ code: 'INVALID_MEETING_PASSWORD' });
    await meeting.join({ name: 'Me', password: 'right' });
    expect(requests()).toEqual(['1 offer join']);
  });

  const turn = { webrtc_config: { ice_servers: [{ urls: ['turns:rest'] }] } };
  it.each([
    ['has to wait', () => responses.push(granted({ status: 'waiting' })), false],
    ['is for a viewer', () => undefined, true],
    ['was closed by the node', () => FakeSocket.all[0]?.reset(), false],
    ['has lost its media', () => FakePeerConnection.all[0]?.change('failed'), false],
    [
      'was interrupted',
      () => (['connected', 'disconnected'] as const).map((to) => FakePeerConnection.all[0]?.change(to)),
      false,
    ],
    ['may need TURN', () => [FakePeerConnection.all[0]?.change('connecting'), responses.push(granted(turn))], false],
  ])('uses a new connection if it %s', async (_, happen, audience) => {
    await meeting.prepare();
    happen();
    await meeting.join({ name: 'Me', audience });
    expect(requests()).toEqual(['1 offer', '1 join offer']);
    expect([FakeSocket.all[0]?.isClosed, FakePeerConnection.all[0]?.connectionState]).toEqual([true, 'closed']);
  });

  it('uses a new connection if the prepared one fails during the join', async () => {
    await meeting.prepare();
    FakeSocket.slow = { 1: 'join' };
    const joined = meeting.join({ name: 'Me' });
    await waitFor(() => expect(requests()).toEqual(['1 offer join']));
    FakeSocket.slow = {};
    FakeSocket.all[0]?.reset();
    await joined;
    expect(requests()).toEqual(['1 offer join', '1 join offer']);
  });

  it('uses a new connection if the node has just evicted the prepared one', async () => {
    await meeting.prepare();
    FakeSocket.slow = { 1: 'join' };
    const joined = meeting.join({ name: 'Me' });
    await waitFor(() => expect(requests()).toEqual(['1 offer join']));
    Object.assign(FakeSocket, { slow: {}, refusal: 'NODE_FULL', details: {} });
    FakeSocket.all[0]?.answer();
    FakeSocket.refusal = undefined;
    await joined;
    expect(requests()).toEqual(['1 offer join', '1 join offer']);
  });

  it('does not open another connection if all nodes are full', async () => {
    await meeting.prepare();
    FakeSocket.refusal = 'NODE_FULL';
    await expect(meeting.join({ name: 'Me', busyTimeoutMs: 0 })).rejects.toMatchObject({ code: 'NODE_FULL' });
    expect(requests()).toEqual(['1 offer join']);
  });

  it.each(['prepare', 'offer'] as const)('gives up if the node never replies to `%s`', async (type) => {
    vi.useFakeTimers();
    FakeSocket.slow = { 1: type };
    const settled = vi.fn();
    void meeting.prepare().then(settled);
    await vi.advanceTimersByTimeAsync(ATTEMPT_TIMEOUT_MS);
    expect(settled).toHaveBeenCalled();
    expect(FakeSocket.all.map(({ isClosed }) => isClosed)).toEqual([true]);
  });

  it('does not give up once it is ready', async () => {
    vi.useFakeTimers();
    await meeting.prepare();
    await vi.advanceTimersByTimeAsync(2 * ATTEMPT_TIMEOUT_MS);
    await meeting.join({ name: 'Me' });
    expect(requests()).toEqual(['1 offer join']);
  });

  it.each([
    ['http://three', '3 offer join'],
    ['http://proxy/node/3', '3 offer join'],
    ['http://unreachable', '1 offer join'],
    ['http://two', '1 offer join'],
  ])('for a meeting at %s is "%s"', async (url, expected) => {
    vi.useFakeTimers();
    FakeSocket.roomNode = { node: 3, url };
    // Node 2 never responds.
    FakeSocket.slow = { 2: 'prepare' };
    await Promise.all([meeting.prepare(), vi.advanceTimersByTimeAsync(REDIRECT_TIMEOUT_MS)]);
    expect(FakeSocket.all.filter(({ isClosed }) => !isClosed)).toHaveLength(1);
    await meeting.join({ name: 'Me' });
    expect(requests()).toEqual([expected]);
  });

  it('does not delay a join that comes first', async () => {
    FakeSocket.slow = { 1: 'prepare' };
    await Promise.all([meeting.prepare(), meeting.join({ name: 'Me' })]);
    expect(requests()).toEqual(['1 join offer']);
  });

  it.each([
    [100, '2 offer join'],
    [10, '1 offer join'],
  ])('with a round trip of %i ms to the site, and a nearer zone, is "%s"', async (roundTripMs, expected) => {
    vi.useFakeTimers();
    FakeSocket.otherZones = [
      { node: 2, url: 'http://two' },
      { node: 3, url: 'http://three' },
      { node: 4, url: 'http://unreachable' },
    ];
    // Node 3 never responds.
    FakeSocket.slow = { 1: 'ping', 3: 'prepare' };
    const pongs = setInterval(() => FakeSocket.all[0]?.answer(), roundTripMs);
    const prepared = meeting.prepare();
    await vi.advanceTimersByTimeAsync(2_000);
    await prepared;
    clearInterval(pongs);
    expect(FakeSocket.all.filter(({ isClosed }) => !isClosed)).toHaveLength(1);
    await meeting.join({ name: 'Me' });
    expect(requests()).toEqual([expected]);
  });
});

describe.each([true, false])('a join that is cancelled during its REST request (prepared: %s)', (isPrepared) => {
  const late = (): Response => granted({ access_token: 'late', rejoin_token: 'late' });
  const refused = (): Response => Response.json({ code: 'MEETING_LOCKED' }, { status: 403 });

  /** Starts a join and cancels it. Returns a function that delivers the response. */
  async function cancelJoin(): Promise<(response: Response) => Promise<void>> {
    vi.useFakeTimers();
    if (isPrepared) await meeting.prepare();
    let respond: (response: Response) => void;
    responses.push(new Promise((resolve) => (respond = resolve)));
    const joined = meeting.join({ name: 'Old' });
    await waitFor(() => expect(responses).toEqual([]));
    meeting.dispose();
    return async (response) => {
      respond(response);
      await joined;
      await vi.advanceTimersByTimeAsync(0);
    };
  }

  it('neither joins nor keeps the credentials', async () => {
    const respond = await cancelJoin();
    await respond(late());
    expect([meeting.phase, meeting.rejoinToken, joins()]).toEqual(['idle', undefined, []]);
  });

  it.each([late, refused])('does not disturb the next join with the response %o', async (response) => {
    const respond = await cancelJoin();
    responses.push(granted({ rejoin_token: 'new' }));
    FakeSocket.slow = { 1: 'join' };
    const joined = meeting.join({ name: 'New' });
    await waitFor(() => expect(joins()).toHaveLength(1));
    await respond(response());
    expect([meeting.phase, meeting.rejoinToken]).toEqual(['joining', 'new']);
    FakeSocket.all.at(-1)?.answer();
    await joined;
    expect([meeting.phase, joins().length]).toEqual(['live', 1]);
  });
});
