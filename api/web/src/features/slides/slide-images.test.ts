import { afterEach, expect, it, vi } from 'vitest';

import { SlideImages } from './slide-images';

const [PLAIN, OPENED] = [new Blob(['plain']), new Blob(['opened'])];

afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
});

/** Prefetches page 2, and then loads it as if it was shown with this key. */
async function turn(key: string | undefined, isSecure = true): Promise<Blob> {
  vi.useFakeTimers();
  vi.stubGlobal('isSecureContext', isSecure);
  const open = (given: string): Promise<Blob> =>
    given === 'right' ? Promise.resolve(OPENED) : Promise.reject(new Error('wrong key'));
  const images = new SlideImages(
    { image: () => Promise.resolve(PLAIN), prefetch: () => Promise.resolve(open) },
    'deck',
    () => key,
  );
  images.prefetch(2);
  await vi.runAllTimersAsync();
  return images.load(2, 'small');
}

it('shows the prefetched page once it has its key', async () => {
  expect(await turn('right')).toBe(OPENED);
});

it('downloads the page if it cannot be opened', async () => {
  for (const image of [await turn(undefined), await turn('wrong'), await turn('right', false)])
    expect(image).toBe(PLAIN);
});
