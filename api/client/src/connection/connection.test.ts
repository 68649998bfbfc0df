import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { Meeting } from '../meeting';
import { FakePeerConnection } from '../testing/fake-peer-connection';
import { FakeSocket, fakeFetch, requestsTo } from '../testing/fake-socket';
import { waitFor } from '../testing/wait';

const standsBy = (node: number): Promise<void> =>
  waitFor(() => expect(requestsTo(node).map(({ type }) => type)).toContain('stand_by'));

let meeting: Meeting;

beforeEach(() => {
  FakeSocket.reset();
  FakePeerConnection.all = [];
  vi.stubGlobal('RTCPeerConnection', FakePeerConnection);
  vi.stubGlobal('MediaStream', Object);
});
afterEach(() => {
  meeting.dispose();
  vi.unstubAllGlobals();
});

describe('with one name for all nodes', () => {
  const to = { node: 3, url: 'http://proxy/node/3' };
  /** The node and the URL of each join. */
  const joins = (): string[] =>
    FakeSocket.all
      .filter(({ received }) => received.some(({ type }) => type === 'join'))
      .map(({ node, url }) => `${String(node)} ${url}`);

  const join = async (proxied: number[]): Promise<void> => {
    Object.assign(FakeSocket, { standbys: [{ node: 2 }, { node: 3 }], proxied });
    meeting = new Meeting('http://proxy/m/meeting_1', { media: false, WebSocket: FakeSocket, fetch: fakeFetch });
    await meeting.join({ name: 'Me' });
  };

  it.each([
    ['draining', [1, 2], '2 ws://proxy/ws'],
    ['draining', [1, 1], '3 ws://proxy/node/3/ws'],
    ['overloaded', [1, 2], '3 ws://proxy/node/3/ws'],
  ] as const)('moves from a node that is %s, when the name leads to %j, to %s', async (reason, proxied, expected) => {
    await join([...proxied]);
    await standsBy(proxied[1]);
    FakeSocket.all[0]?.push({ type: 'move', reason, to });
    await waitFor(() => expect(joins()).toEqual(['1 ws://proxy/ws', expected]));
  });

  it('moves to the node whose own URL is that of the page, and not to its standby', async () => {
    await join([1, 2, 3]);
    await standsBy(2);
    FakeSocket.all[0]?.push({ type: 'move', reason: 'overloaded', to: { node: 3, url: 'http://proxy' } });
    await waitFor(() => expect(joins()).toEqual(['1 ws://proxy/ws', '3 ws://proxy/ws']));
  });

  it('leaves a drained node to which the name always leads', async () => {
    await join([]);
    Object.assign(FakeSocket, { drained: 1, to });
    FakeSocket.all[0]?.push({ type: 'closed', code: 'shutting_down', message: '', rejoin: true });
    await waitFor(() => expect(joins()).toEqual(['1 ws://proxy/ws', '1 ws://proxy/ws', '3 ws://proxy/node/3/ws']));
    await waitFor(() => expect(meeting.phase).toBe('live'));
  });
});

describe('with a TURN server on each node', () => {
  const offers = (): string[] => FakePeerConnection.all.at(-1)?.offeredWith ?? [];

  const join = async (warmStandby = false): Promise<void> => {
    FakeSocket.hasTurn = true;
    const config = { ice_servers: [{ urls: ['turns:rest'] }] };
    const data = { access_token: 'token', participant_id: 'me', webrtc_config: config };
    const fetch = (): Promise<Response> => Promise.resolve(Response.json({ data }));
    meeting = new Meeting('http://proxy/m/meeting_1', { warmStandby, WebSocket: FakeSocket, fetch });
    await meeting.join({ name: 'Me' });
  };

  it('restarts ICE with the server of its own node', async () => {
    await join();
    FakePeerConnection.all.at(-1)?.change('disconnected');
    await waitFor(() => expect(offers()).toEqual(['turns:rest', 'turns:node1']));
  });

  it('prepares media with the server of the standby', async () => {
    await join(true);
    await waitFor(() => expect(offers()).toEqual(['turns:node2']));
  });

  it('fails over with the server of the standby, without waiting for the join', async () => {
    await join();
    await standsBy(2);
    FakeSocket.slow = { 2: 'join' };
    FakeSocket.all[0]?.reset();
    await waitFor(() => expect(offers()).toEqual(['turns:node2']));
  });

  it('fails over with the server of the next node if there is no standby', async () => {
    FakeSocket.standbys = [];
    FakeSocket.proxied = [1, 3];
    await join();
    FakeSocket.all[0]?.reset();
    await waitFor(() => expect(offers()).toEqual(['turns:node3']));
  });

  it('moves with the server of the node that it is sent to', async () => {
    await join();
    FakeSocket.all[0]?.push({ type: 'move', reason: 'draining', to: { node: 3, url: 'http://three' } });
    await waitFor(() => expect(offers()).toEqual(['turns:node3']));
  });
});
