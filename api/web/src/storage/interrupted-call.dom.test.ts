import type { MeetingPreview } from '@plenary/client';
import { expect, it, vi } from 'vitest';

import { canResume, type InterruptedCall, saveInterruptedCall, takeInterruptedCall } from './interrupted-call';

const devices = { micOn: false, cameraOn: true, microphoneId: 'headset', cameraId: '' };
const CALL: InterruptedCall = { name: 'Ada', participant: 'ada', devices };

it.each([
  ['a reload', 'reload', 400, CALL],
  ['a restored tab that counts as reloaded', 'reload', 5000, undefined],
  ['Back', 'back_forward', 400, undefined],
  ['a link', 'navigate', 400, undefined],
])('hands the call over once, and only across a reload: %s', (_, type, afterMs, expected) => {
  const now = vi.spyOn(Date, 'now').mockReturnValue(0);
  saveInterruptedCall('meeting_1', CALL);
  now.mockReturnValue(afterMs);
  vi.spyOn(performance, 'now').mockReturnValue(500);
  vi.spyOn(performance, 'getEntriesByType').mockReturnValue([{ type } as PerformanceNavigationTiming]);
  expect(['meeting_2', 'meeting_1', 'meeting_1'].map(takeInterruptedCall)).toEqual([undefined, expected, undefined]);
});

it('resumes only soon, as the same participant, and while the meeting runs', () => {
  const now = vi.spyOn(performance, 'now').mockReturnValue(500);
  const resumes = (change: object): boolean =>
    canResume(CALL, { hasEnded: false, isLive: true, participant: { id: 'ada' }, ...change } as MeetingPreview);
  expect(resumes({})).toBe(true);
  const changes = [{ hasEnded: true }, { isLive: false }, { participant: undefined }, { participant: { id: 'bob' } }];
  expect(changes.filter(resumes)).toEqual([]);
  expect(resumes({ participant: { id: 'ada', wasRemoved: true } })).toBe(false);
  expect(resumes({ needsPassword: true })).toBe(false);
  now.mockReturnValue(31_000);
  expect(resumes({})).toBe(false);
});
