// A meeting on the fake cluster and on a fake clock, for one test.
import { onTestFinished, vi } from 'vitest';

import { Meeting } from '../meeting';
import type { MeetingOptions } from '../meeting-options';
import { FakePeerConnection } from './fake-peer-connection';
import { FakeSocket, fakeFetch } from './fake-socket';

export function fakeCall(options: MeetingOptions = {}): Meeting {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'setInterval', 'clearInterval', 'performance'] });
  FakeSocket.reset();
  FakePeerConnection.all = [];
  vi.stubGlobal('RTCPeerConnection', FakePeerConnection);
  vi.stubGlobal('MediaStream', Object);
  const meeting = new Meeting('http://proxy/m/meeting_1', { WebSocket: FakeSocket, fetch: fakeFetch, ...options });
  onTestFinished(() => {
    meeting.dispose();
    vi.unstubAllGlobals();
    vi.useRealTimers();
  });
  return meeting;
}

export const pass = (ms: number): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);

/** The sockets that had a request of this type. */
export function socketsWith(request: string): FakeSocket[] {
  return FakeSocket.all.filter(({ received }) => received.some(({ type }) => type === request));
}
