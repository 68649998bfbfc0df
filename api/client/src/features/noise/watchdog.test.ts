import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { watchContext } from './watchdog';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function watched(state: string) {
  const context = { state, currentTime: 0, resume: vi.fn(() => Promise.resolve()) };
  const failures: string[] = [];
  const stop = watchContext(context as unknown as AudioContext, (failure) => failures.push(failure));
  /** Lets one second pass for each speed of the audio clock. */
  const run = (...speeds: number[]): void => {
    for (const speed of speeds) {
      context.currentTime += speed;
      vi.advanceTimersByTime(1000);
    }
  };
  return { context, failures, stop, run };
}

it('tolerates short stalls, and reports a lasting one once', () => {
  const { failures, run } = watched('running');
  run(1, 0, 0.5, 0.5, 0.5, 0.99, 0.8, 0.8, 0.8, 0.8);
  expect(failures).toEqual([]);
  run(0.8, 0.8, 0.8);
  expect(failures).toEqual(['overloaded']);
});

it('resumes a suspended context, and reports one that stays suspended', () => {
  const { context, failures, run } = watched('suspended');
  expect(context.resume).toHaveBeenCalledOnce();
  context.state = 'running';
  run(1);
  context.state = 'interrupted';
  run(0, 0);
  expect([context.resume.mock.calls.length, failures]).toEqual([3, []]);
  run(0);
  expect(failures).toEqual(['stopped']);
});

it('reports nothing once it is stopped', () => {
  const { failures, stop, run } = watched('suspended');
  stop();
  run(0, 0, 0, 0, 0);
  expect(failures).toEqual([]);
});
