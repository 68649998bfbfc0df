import { expect, it } from 'vitest';

import { barSpace } from './bar-space';

it('shows what fits into the bar', () => {
  expect(barSpace(1280)).toEqual({ isWide: true, hasArrows: true, room: Infinity });
  expect(barSpace(640)).toEqual({ isWide: false, hasArrows: true, room: 7 });
  expect(barSpace(390)).toEqual({ isWide: false, hasArrows: false, room: 3 });
  expect(barSpace(200).room).toBe(0);
});

it('has room for Chat and People on the smallest phones', () => {
  expect(barSpace(320).room).toBe(2);
});
