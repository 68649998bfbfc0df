import { expect, it } from 'vitest';

import { fitToWidth, onPage, partIn, partOf, viewOf, zoomOn, type Frame } from './slide-zoom';
import { WHOLE, zoomedPicture } from './zoom';

const A4 = 210 / 297;
const LAPTOP: Frame = { width: 1080, height: 440, page: 3, ratio: A4 };
const PHONE: Frame = { width: 370, height: 420, page: 3, ratio: A4 };

it('fits a portrait page to the width, from its top', () => {
  const { left, top, width } = zoomedPicture(LAPTOP, A4, zoomOn(LAPTOP, fitToWidth(3)));
  expect([left, top, width].map((pixels) => Math.abs(Math.round(pixels)))).toEqual([0, 0, 1080]);
});

it.each([
  [LAPTOP, PHONE],
  [PHONE, LAPTOP],
])('shows a follower all that the presenter sees, as large as it fits', (presenter, follower) => {
  const zoom = { scale: 4, x: 0.7, y: 0.8 };
  const view = viewOf(presenter, zoom);
  if (view === undefined) expect.unreachable();
  const [sent, part] = [partOf(presenter, zoom), partIn(view, A4)];
  const seen = partOf(follower, zoomOn(follower, part));
  expect(part.page).toBe(3);
  for (const [start, size] of [
    ['left', 'width'],
    ['top', 'height'],
  ] as const) {
    expect(seen[start]).toBeLessThan(sent[start] + 0.002);
    expect(seen[start] + seen[size]).toBeGreaterThan(sent[start] + sent[size] - 0.002);
  }
  expect(Math.min(seen.width / sent.width, seen.height / sent.height)).toBeCloseTo(1);
});

it('has no view for the whole page', () => {
  expect(viewOf(LAPTOP, WHOLE)).toBeUndefined();
});

it('keeps only the full width on the next page, and begins at its top', () => {
  const part = { page: 3, left: 0, top: 0.6, width: 1, height: 0.3 };
  expect(onPage(part, 3)).toBe(part);
  expect(onPage(part, 4)).toEqual({ ...part, page: 4, top: 0 });
  expect(onPage({ ...part, width: 0.5 }, 4)).toBeUndefined();
});
