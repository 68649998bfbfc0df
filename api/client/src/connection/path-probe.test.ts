import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { Meeting } from '../meeting';
import { FakePeerConnection } from '../testing/fake-peer-connection';
import { FakeSocket, fakeFetch, joins } from '../testing/fake-socket';
import { waitUntil } from '../testing/wait';

/** A socket works only at the address that it was opened with. Offline, there is none. */
let address: string | undefined;
let hasMedia: boolean;
let meeting: Meeting;
let page: EventTarget;
let connection: EventTarget & { type: string };

class Socket extends FakeSocket {
  readonly address = address ?? 'none';
  isStalled = false;

  override send(text: string): void {
    if (this.address === address && !this.isStalled) super.send(text);
  }
}

class PeerConnection extends FakePeerConnection {
  readonly address = address;
  #bytesReceived = 1;

  override getStats(): Promise<Map<string, object>> {
    if (this.connectionState === 'new') return super.getStats();
    if (hasMedia && this.address === address) this.#bytesReceived++;
    return Promise.resolve(new Map([['', { type: 'transport', bytesReceived: this.#bytesReceived }]]));
  }
}

const pass = (ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);
const openSockets = (): string[] =>
  (FakeSocket.all as Socket[]).filter(({ isClosed }) => !isClosed).map((one) => `${one.address} ${String(one.node)}`);
const stallSession = (): unknown => Object.assign(FakeSocket.all[0] ?? {}, { isStalled: true });

async function join(): Promise<void> {
  meeting = new Meeting('http://proxy/m/meeting_1', { WebSocket: Socket, fetch: fakeFetch });
  await meeting.join({ name: 'Me' });
  await pass(3_000);
}

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] });
  FakeSocket.reset();
  [address, hasMedia, page] = ['wifi', true, new EventTarget()];
  connection = Object.assign(new EventTarget(), { type: 'wifi' });
  vi.stubGlobal('RTCPeerConnection', PeerConnection);
  vi.stubGlobal('MediaStream', Object);
  vi.stubGlobal('navigator', { connection });
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
  vi.stubGlobal('removeEventListener', page.removeEventListener.bind(page));
});
afterEach(() => {
  meeting.dispose();
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

it('resumes on the same node a second after the address has changed, and replaces the standby', async () => {
  await join();
  address = 'mobile';
  await pass(1_100);
  expect(joins()).toMatchObject([{}, { token: 'ticket of 1', resume: { session: 'session_1' } }]);
  expect([meeting.phase, ...openSockets()]).toEqual(['live', 'mobile 1', 'mobile 2']);
});

/** Turns the page into Chromium on a desktop, and returns its iframes. */
function useDesktop(contentDocument: object | null): Set<object> {
  const frames = new Set<object>();
  const frame: object = { contentDocument, remove: () => frames.delete(frame) };
  const appendChild = (child: object): object => {
    frames.add(child);
    return child;
  };
  vi.stubGlobal('navigator', { connection: new EventTarget() });
  vi.stubGlobal('document', { createElement: () => frame, head: { appendChild } });
  return frames;
}

it('bridges the time until Chromium tells the page its new address', async () => {
  class OfFrame extends PeerConnection {}
  await join();
  const frames = useDesktop({ defaultView: { RTCPeerConnection: OfFrame } });
  address = 'mobile';
  await pass(1_100);
  expect(meeting.pc).toBeInstanceOf(OfFrame);
  await pass(20_000);
  expect(meeting.pc).not.toBeInstanceOf(OfFrame);
  expect([joins().length, frames.size, ...openSockets()]).toEqual([3, 0, 'mobile 2', 'mobile 1']);
  const requests = FakeSocket.all.at(-1)?.received.map(({ type }) => type);
  expect(requests?.slice(0, 3)).toEqual(['stand_by', 'offer', 'join']);
});

it('resumes in a sandbox, and leaves no bridge behind when the call ends', async () => {
  await join();
  const frames = useDesktop(null);
  address = 'mobile';
  await pass(1_100);
  expect([meeting.phase, frames.size]).toEqual(['live', 1]);
  meeting.dispose();
  await pass(20_000);
  expect([joins().length, frames.size]).toEqual([2, 0]);
});

it('keeps the session through an outage, with one probe at a time', async () => {
  await join();
  address = undefined;
  await pass(3_000);
  expect(openSockets()).toEqual(['wifi 1', 'wifi 2', 'none 1']);
  address = 'wifi';
  page.dispatchEvent(new Event('online'));
  await pass(3_000);
  expect([joins().length, ...openSockets()]).toEqual([1, 'wifi 1', 'wifi 2']);
});

it('restarts ICE when the node misses media, unless an outage explains that', async () => {
  await join();
  address = undefined;
  await pass(3_000);
  address = 'wifi';
  for (const offers of [1, 2]) {
    FakeSocket.all[0]?.push({ type: 'media_silent' });
    await pass(6_000);
    expect(FakePeerConnection.all.at(-1)?.offeredWith).toHaveLength(offers);
  }
});

it('restarts ICE when only signalling returns after an outage', async () => {
  await join();
  address = undefined;
  await pass(3_000);
  [address, hasMedia] = ['wifi', false];
  FakeSocket.all[0]?.push({ type: 'media_silent' });
  await pass(1_000);
  expect(FakePeerConnection.all.at(-1)?.offeredWith).toHaveLength(2);
});

it.each([
  ['no event', 1_250, () => undefined],
  ['`online`', 250, () => page.dispatchEvent(new Event('online'))],
  ['another type', 250, () => Object.assign(connection, { type: 'cellular' }).dispatchEvent(new Event('change'))],
])('finds a network that comes later with %s in %i ms', async (_, ms, announce) => {
  await join();
  address = undefined;
  await pass(2_000);
  address = 'mobile';
  announce();
  await pass(ms);
  expect(joins()).toHaveLength(2);
});

it('prefers the standby when only the node is silent, although a proxy answers', async () => {
  await join();
  FakeSocket.proxied = [3];
  hasMedia = false;
  stallSession();
  await pass(1_000);
  expect(FakeSocket.all.filter(({ received }) => received.some(({ type }) => type === 'join'))).toMatchObject([
    { node: 1 },
    { node: 2 },
  ]);
});

it('opens no socket when media pauses, or when the network changes and the path still works', async () => {
  await join();
  hasMedia = false;
  page.dispatchEvent(new Event('online'));
  await pass(20_000);
  expect(FakeSocket.all).toHaveLength(2);
});

it('gives TCP time to retransmit when only pings show that the path works', async () => {
  [FakeSocket.standbys, hasMedia] = [[], false];
  await join();
  stallSession();
  await pass(2_400);
  expect(FakeSocket.all).toHaveLength(1);
  await pass(1_000);
  expect(joins()).toHaveLength(2);
});

it('waits for a busy node to answer the first offer', async () => {
  [FakeSocket.standbys, FakeSocket.slow] = [[], { 1: 'offer' }];
  const joined = join();
  await waitUntil(() => meeting.phase === 'live');
  stallSession();
  await pass(5_000);
  FakeSocket.all[0]?.answer();
  await joined;
  expect(FakeSocket.all).toHaveLength(1);
});

it('ends the backoff when the network returns', async () => {
  await join();
  FakeSocket.refusal = 'NO_QUORUM';
  FakeSocket.all[0]?.reset();
  await pass(20_000);
  FakeSocket.refusal = undefined;
  connection.dispatchEvent(new Event('change'));
  await pass(0);
  expect(meeting.phase).toBe('reconnecting');
  page.dispatchEvent(new Event('online'));
  await pass(0);
  expect(meeting.phase).toBe('live');
});

it('leaves no probe behind when the call ends', async () => {
  await join();
  address = undefined;
  await pass(1_000);
  meeting.dispose();
  page.dispatchEvent(new Event('online'));
  expect(openSockets()).toEqual([]);
});
