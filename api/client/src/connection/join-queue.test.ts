import { expect, it, vi } from 'vitest';

import { fakeCall, pass, socketsWith } from '../testing/fake-call';
import { FakeSocket, fakeFetch, joins } from '../testing/fake-socket';

const FULL = { refusal: 'NODE_FULL', details: { retry_after_ms: 10_000 } };

async function queueFor(...places: number[]): Promise<void> {
  await pass(500);
  for (const ahead of places) {
    socketsWith('join').at(-1)?.push({ type: 'queued', ahead });
    await pass(14_000);
  }
}

it('stays in the queue of the node that it is redirected to, and reports its place', async () => {
  const meeting = fakeCall();
  const places: unknown[] = [];
  meeting.on('queue', (place) => places.push(place));
  Object.assign(FakeSocket, { to: { node: 3, url: 'http://three' }, slow: { 3: 'join' } });
  const joined = meeting.join({ name: 'Me' });
  await queueFor(9, 9, 2);
  socketsWith('join')[1]?.answer();
  await joined;
  expect(joins()).toMatchObject([{ queue: true }, { queue: true }]);
  expect(places).toEqual([{ ahead: 9 }, { ahead: 2 }, undefined]);
});

it('stays in the queue with a resume', async () => {
  const meeting = fakeCall();
  await meeting.join({ name: 'Me' });
  FakeSocket.slow = { 2: 'join' };
  FakeSocket.all[0]?.reset();
  await queueFor(5, 4);
  expect([meeting.phase, meeting.queue]).toEqual(['reconnecting', { ahead: 4 }]);
  expect(joins()).toMatchObject([{}, { queue: true, resume: {} }]);
});

it('tries again if its queue falls silent', async () => {
  const meeting = fakeCall();
  FakeSocket.slow = { 1: 'join' };
  void meeting.join({ name: 'Me' });
  await queueFor(5);
  FakeSocket.slow = {};
  await pass(2_000);
  expect(meeting.phase).toBe('live');
});

it('follows Retry-After, and opens no further socket until it has credentials', async () => {
  const full = () => Response.json({ code: 'NODE_FULL' }, { status: 503, headers: { 'retry-after': '7' } });
  const fetch = vi.fn(fakeFetch).mockResolvedValueOnce(full()).mockResolvedValueOnce(full());
  const meeting = fakeCall({ fetch });
  const joined = meeting.join({ name: 'Me' });
  await pass(13_999);
  expect([fetch.mock.calls.length, FakeSocket.all.length, meeting.queue]).toEqual([2, 1, {}]);
  await pass(1);
  await joined;
  expect([meeting.phase, meeting.queue]).toEqual(['live', undefined]);
});

it('retries with the same credentials until it has made no progress for five minutes', async () => {
  const [fetch, failed] = [vi.fn(fakeFetch), vi.fn()];
  const meeting = fakeCall({ fetch });
  Object.assign(FakeSocket, FULL);
  meeting.join({ name: 'Me' }).catch(failed);
  await pass(199_900);
  FakeSocket.slow = { 1: 'join' };
  await queueFor(3);
  FakeSocket.slow = {};
  FakeSocket.all.at(-1)?.answer();
  await pass(299_000);
  expect(failed).not.toHaveBeenCalled();
  await pass(1_000);
  expect(failed.mock.calls).toMatchObject([[{ code: 'NODE_FULL' }]]);
  expect([fetch.mock.calls.length, meeting.phase, meeting.queue]).toEqual([1, 'idle', undefined]);
});

it('stops retrying when it is cancelled', async () => {
  const meeting = fakeCall();
  Object.assign(FakeSocket, FULL);
  const joined = meeting.join({ name: 'Me' });
  await pass(1_000);
  meeting.dispose();
  await joined;
  expect([joins().length, meeting.queue]).toEqual([1, undefined]);
});
