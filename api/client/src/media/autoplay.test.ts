import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { playWhenAllowed } from './autoplay';

let page: EventTarget;
beforeEach(() => {
  page = new EventTarget();
  vi.stubGlobal('addEventListener', page.addEventListener.bind(page));
});
afterEach(() => {
  vi.unstubAllGlobals();
  vi.useRealTimers();
});

/** A media element that rejects `play` until call number `allowed`. */
function mediaElement(allowed: number): {
  element: HTMLMediaElement;
  play: ReturnType<typeof vi.fn<() => Promise<void>>>;
} {
  const play = vi.fn(() =>
    play.mock.calls.length >= allowed ? Promise.resolve() : Promise.reject(new DOMException('', 'NotAllowedError')),
  );
  return { element: Object.assign(new EventTarget(), { play }) as unknown as HTMLMediaElement, play };
}

const promisesSettled = (): Promise<void> => new Promise((resolve) => setTimeout(resolve));

it('tries again at each interaction until the browser allows it', async () => {
  const { element, play } = mediaElement(4);
  playWhenAllowed(element);
  await promisesSettled();
  expect(play).toHaveBeenCalledTimes(1);
  for (const [event, calls] of [
    ['pointerup', 2],
    ['keydown', 3],
    ['click', 4],
    ['pointerup', 4],
  ] as const) {
    page.dispatchEvent(new Event(event));
    await promisesSettled();
    expect(play).toHaveBeenCalledTimes(calls);
  }
});

it('does not try again after it was stopped', async () => {
  const { element, play } = mediaElement(3);
  const stop = playWhenAllowed(element);
  stop();
  await promisesSettled();
  page.dispatchEvent(new Event('pointerup'));
  expect(play).toHaveBeenCalledTimes(1);
});

it('plays again after a pause and when the page is back, unless it was stopped or has controls', async () => {
  vi.useFakeTimers();
  const { element, play } = mediaElement(1);
  const stop = playWhenAllowed(element);
  const playsAfterPause = async (controls = false): Promise<number> => {
    Object.assign(element, { paused: true, controls }).dispatchEvent(new Event('pause'));
    await vi.runAllTimersAsync();
    return play.mock.calls.length;
  };
  expect(await playsAfterPause()).toBe(2);
  page.dispatchEvent(new Event('visibilitychange'));
  expect(play).toHaveBeenCalledTimes(3);
  expect(await playsAfterPause(true)).toBe(3);
  stop();
  expect(await playsAfterPause()).toBe(3);
});
