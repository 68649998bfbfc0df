import { afterEach, expect, it, vi } from 'vitest';

import { keepScreenOn } from './wake-lock';

afterEach(() => void vi.unstubAllGlobals());

it('takes the lock again when the page is visible, and releases even one that arrives late', async () => {
  const release = vi.fn();
  const request = vi.fn(() => Promise.resolve({ release }));
  const page = Object.assign(new EventTarget(), { visibilityState: 'visible' });
  vi.stubGlobal('navigator', { wakeLock: { request } });
  vi.stubGlobal('document', page);
  const become = (visibilityState: string): boolean =>
    Object.assign(page, { visibilityState }).dispatchEvent(new Event('visibilitychange'));

  const stop = keepScreenOn();
  await Promise.resolve();
  become('hidden');
  become('visible');
  stop();
  become('visible');
  await Promise.resolve();
  expect([request.mock.calls.length, release.mock.calls.length]).toEqual([2, 2]);
});
