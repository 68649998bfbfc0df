import { describe, expect, it, vi } from 'vitest';

import type { Meeting } from '../meeting';
import { fakeCall, pass, socketsWith } from '../testing/fake-call';
import { FakeSocket } from '../testing/fake-socket';

const NODE_DOWN = { type: 'move', reason: 'node_down' } as const;
const serving = { node: 1, url: 'http://proxy/node/1' };

/** Socket 0 is the session on node 1, and socket 1 the standby on node 2. */
async function join(cluster = {}): Promise<Meeting> {
  const meeting = fakeCall();
  Object.assign(FakeSocket, cluster);
  await meeting.join({ name: 'Me' });
  await pass(1_300);
  return meeting;
}
const joinedOn = (): number[] => socketsWith('join').map((socket) => FakeSocket.all.indexOf(socket));

it.each([serving, { node: 1 }])('moves to its own node %j without a gap, and keeps the standby', async (to) => {
  const [meeting, phase] = [await join(), vi.fn()];
  meeting.on('phase', phase);
  FakeSocket.all[0]?.push({ type: 'move', reason: 'overloaded', to });
  await pass(500);
  expect(FakeSocket.all[2]?.received.slice(0, 3).map(({ type }) => type)).toEqual(['stand_by', 'offer', 'join']);
  expect(FakeSocket.all[0]?.isClosed).toBe(false);
  await pass(5_000);
  expect(FakeSocket.all.map(({ node, isClosed }) => (isClosed ? 'closed' : node))).toEqual(['closed', 2, 1]);
  expect(phase).not.toHaveBeenCalled();
});

describe('with a forwarded session', () => {
  it('returns to its node if only the entry node fails', async () => {
    await join({ serving });
    FakeSocket.all[0]?.reset();
    await pass(0);
    expect(socketsWith('join')[1]?.url).toBe('ws://proxy/node/1/ws');
  });

  it.each(['open', 'closed', 'backing off'])('follows its standby immediately while it is %s', async (state) => {
    const meeting = await join({ serving, silent: ['ws://proxy/node/1/ws'] });
    if (state !== 'open') FakeSocket.all[0]?.reset();
    await pass(10);
    if (state === 'backing off') FakeSocket.all[2]?.reset();
    await pass(10);
    FakeSocket.all[1]?.push(NODE_DOWN);
    await pass(0);
    expect([meeting.phase, joinedOn()]).toEqual(['live', [0, 1]]);
  });
});

describe('on a node without a quorum', () => {
  async function prefer(node: number, url: string): Promise<void> {
    FakeSocket.all[0]?.push({ type: 'standbys', ticket: 'new', standbys: [{ node, url }], preferred: { node, url } });
    await pass(1_000);
  }

  it('continues on the preferred node if `move` arrives together with its reply', async () => {
    await join({ slow: { 3: 'stand_by' } });
    await prefer(3, 'http://three');
    expect(FakeSocket.all[1]?.isClosed).toBe(false);
    FakeSocket.all[2]?.answer();
    FakeSocket.all[2]?.push(NODE_DOWN);
    await pass(0);
    expect([FakeSocket.all[1]?.isClosed, joinedOn()]).toEqual([true, [0, 2]]);
  });

  it('keeps its standby while the preferred node is silent', async () => {
    await join({ slow: { 3: 'stand_by' } });
    await prefer(3, 'http://three');
    await pass(4_000);
    await prefer(2, 'http://two');
    expect(FakeSocket.all.filter(({ isClosed }) => !isClosed)).toEqual(FakeSocket.all.slice(0, 2));
    FakeSocket.all[1]?.push(NODE_DOWN);
    await pass(0);
    expect(joinedOn()).toEqual([0, 1]);
  });

  it('drops a standby that is neither listed nor answers', async () => {
    await join({ slow: { 2: 'ping', 3: 'stand_by' } });
    await prefer(3, 'http://three');
    expect(FakeSocket.all[1]?.isClosed).toBe(true);
  });
});
