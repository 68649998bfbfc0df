import { beforeEach, expect, it, vi } from 'vitest';

import { loadConsent, rememberSecret, saveConsent, saveReturnPath, takeReturnPath } from './prefs';

beforeEach(() => {
  const stored = new Map<string, string>();
  const storage = {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
    removeItem: (key: string) => void stored.delete(key),
  };
  vi.stubGlobal('sessionStorage', storage);
  return () => vi.unstubAllGlobals();
});

it('goes back once after signing in', () => {
  saveReturnPath('/m/m1/recordings/r1');
  expect([takeReturnPath(), takeReturnPath()]).toEqual(['/m/m1/recordings/r1', undefined]);
});

it('remembers for each meeting what somebody has answered and who they are', () => {
  saveConsent('m1', false);
  expect([loadConsent('m1'), loadConsent('m2')]).toEqual([false, undefined]);
  rememberSecret('room', 'm1', 'token');
  expect([rememberSecret('room', 'm1', undefined), rememberSecret('room', 'm2', undefined)]).toEqual([
    'token',
    undefined,
  ]);
});
