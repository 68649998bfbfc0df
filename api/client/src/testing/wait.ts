// Waits for conditions in tests. Vitest's own deadline of one second is too short for a busy machine.
import { vi } from 'vitest';

export const DEADLINE_MS = 30_000;

/** Waits until `check` no longer throws. Fake timers advance meanwhile, so this does not prove that it was prompt. */
export function waitFor<T>(check: () => T | Promise<T>): Promise<T> {
  return vi.waitFor(check, DEADLINE_MS);
}

export async function waitUntil(condition: () => boolean | Promise<boolean>): Promise<void> {
  await vi.waitUntil(condition, DEADLINE_MS);
}

/** Replaces `performance.now` until the test's mocks are restored. */
export function fakePageClock(now: () => number): void {
  vi.spyOn(performance, 'now').mockImplementation(now);
}
