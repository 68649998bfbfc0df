import type { Meeting, Statistics, WeakConnections } from '@plenary/client';
import { afterEach, expect, it, vi } from 'vitest';

import { Notices } from '../../ui/notices.svelte';
import { lossPercent, verdictOf, type Evidence } from './verdict';
import { noticeWeakConnection } from './weak-connection-notice';

afterEach(() => void vi.useRealTimers());

const UPLINK = { uplink: true, downlink: false, delay: false };

it("blames the user's connection only for what the node has found on it", () => {
  const statistics: Statistics = { sent: [], received: [{ source: 'camera', bitrate: 500_000, loss: 0.15 }] };
  const title = (more: Partial<Evidence>): string =>
    verdictOf({ statistics, weakness: undefined, hasPausedVideo: false, isConnected: true, ...more }).title;
  expect(title({})).toBe('Your connection is good.');
  expect(title({ weakness: UPLINK })).toBe('Your connection is weak. Others may not hear or see you well.');
  const busy: Statistics = { sent: [{ source: 'camera', bitrate: 1, loss: 0, limitedBy: 'cpu' }], received: [] };
  expect(title({ statistics: busy })).toBe('Your connection is good, but your device is busy.');
  expect(title({ isServerBusy: true, hasPausedVideo: true, weakness: UPLINK })).toBe('The server is busy.');
  expect(title({ isConnected: false, weakness: UPLINK })).toBe('Sound and video are not connected.');
  expect([lossPercent(statistics.received), lossPercent([])]).toEqual([15, 0]);
});

it('tells the user of their own weak connection, but not every time that it comes and goes', () => {
  vi.useFakeTimers();
  let report: (weak: WeakConnections) => void = () => undefined;
  const meeting = { participantId: 'me', on: (_: string, handler: typeof report) => (report = handler) };
  const notices = new Notices();
  noticeWeakConnection(meeting as unknown as Meeting, notices, () => undefined);
  const shownFor = (...weak: string[]): number => {
    report(new Map(weak.map((id) => [id, UPLINK])));
    return notices.shown.length;
  };
  expect([shownFor('ada'), shownFor('me'), shownFor(), shownFor('me'), shownFor()]).toEqual([0, 1, 0, 0, 0]);
  vi.advanceTimersByTime(3 * 60_000);
  expect(shownFor('me')).toBe(1);
});
