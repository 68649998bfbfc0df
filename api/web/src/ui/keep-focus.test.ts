import { expect, it, vi } from 'vitest';

import { focusPlace } from './keep-focus';

it.each([
  ['keeps a place in the Tab order', 0, []],
  ['makes any other place focusable by script only', -1, [-1]],
])('%s', (_, tabIndex, expected) => {
  const set: number[] = [];
  const focus = vi.fn();
  const place = Object.defineProperty({ focus }, 'tabIndex', {
    get: () => tabIndex,
    set: (index: number) => void set.push(index),
  });
  focusPlace(place as unknown as HTMLElement);
  expect(set).toEqual(expected);
  expect(focus).toHaveBeenCalledOnce();
});
