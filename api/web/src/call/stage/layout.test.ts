import { describe, expect, it } from 'vitest';

import type { Rect } from '../../ui/rect';
import { cameraShape, divide, GAP, gridCapacity, gridLayout, pairLayout, type Shape } from './layout';

function overlap(a: Rect, b: Rect): boolean {
  return a.left < b.left + b.width && b.left < a.left + a.width && a.top < b.top + b.height && b.top < a.top + a.height;
}

const cameras = (count: number): Shape[] => Array.from({ length: count }, () => cameraShape());

describe('gridLayout', () => {
  it.each([1, 2, 3, 4, 5, 7, 9, 12, 16, 25])('lays out %i tiles inside the area without overlap', (count) => {
    for (const area of [
      { width: 1280, height: 640 },
      { width: 360, height: 640 },
      { width: 700, height: 700 },
    ]) {
      const rects = gridLayout(cameras(count), area);
      expect(rects).toHaveLength(count);
      for (const rect of rects) {
        expect(rect.left).toBeGreaterThanOrEqual(0);
        expect(rect.top).toBeGreaterThanOrEqual(0);
        expect(rect.left + rect.width).toBeLessThanOrEqual(area.width + 1);
        expect(rect.top + rect.height).toBeLessThanOrEqual(area.height + 1);
        expect(new Set(rects.map((one) => `${one.width}x${one.height}`)).size).toBe(1);
      }
      rects.forEach((a, index) => rects.slice(index + 1).forEach((b) => expect(overlap(a, b)).toBe(false)));
    }
  });

  it('puts tiles side by side on a wide stage and one above the other on a narrow one', () => {
    const [wideA, wideB] = gridLayout(cameras(2), { width: 1200, height: 500 });
    expect(wideA?.top).toBe(wideB?.top);
    const [tallA, tallB] = gridLayout(cameras(2), { width: 360, height: 700 });
    expect(tallA?.left).toBe(tallB?.left);
  });

  it('shows at least three quarters of every camera, whatever their number and shapes', () => {
    const areas = [
      { width: 1400, height: 760 },
      { width: 370, height: 730 },
      { width: 820, height: 280 },
    ];
    for (const mix of [[16 / 9], [9 / 16], [16 / 9, 9 / 16, 4 / 3]]) {
      for (let count = 1; count <= 25; count++) {
        const ratios = Array.from({ length: count }, (_, index) => mix[index % mix.length] ?? 1);
        for (const area of areas) {
          const rects = gridLayout(ratios.map(cameraShape), area);
          for (const [index, rect] of rects.entries()) {
            const change = rect.width / rect.height / (ratios[index] ?? 1);
            // Sizes are rounded down to whole pixels.
            expect(Math.min(change, 1 / change)).toBeGreaterThan(0.73);
            expect(rect.left + rect.width).toBeLessThanOrEqual(area.width + 1);
            expect(rects.slice(0, index).some((one) => overlap(one, rect))).toBe(false);
          }
        }
      }
    }
  });

  it('shows three people in two rows of uncropped pictures', () => {
    const rects = gridLayout(cameras(3), { width: 1400, height: 760 });
    expect(rects.map(({ top, width, height }) => [top, width, height])).toEqual([
      [0, 666, 375],
      [0, 666, 375],
      [385, 666, 375],
    ]);
  });

  it('centres a last row that is not full', () => {
    const rects = gridLayout(cameras(5), { width: 1280, height: 640 });
    const last = rects.slice(3);
    const left = last[0]?.left ?? 0;
    const right = 1280 - ((last[1]?.left ?? 0) + (last[1]?.width ?? 0));
    expect(Math.abs(left - right)).toBeLessThanOrEqual(2);
  });

  it('is empty without tiles or without room', () => {
    expect(gridLayout(cameras(0), { width: 100, height: 100 })).toEqual([]);
    expect(gridLayout(cameras(3), { width: 0, height: 100 })).toEqual([]);
  });
});

it('divides an area along its longer side, and leaves room for a tile in each part', () => {
  expect(divide({ left: 10, top: 0, width: 1010, height: 600 }, 0.8)).toEqual([
    { left: 10, top: 0, width: 800, height: 600 },
    { left: 820, top: 0, width: 200, height: 600 },
  ]);
  const [above, below] = divide({ left: 0, top: 0, width: 360, height: 610 }, 0.99);
  expect([above.width, below.width, below.top]).toEqual([360, 360, above.height + GAP]);
  expect(gridCapacity(below, 25)).toBeGreaterThan(1);
  expect(
    Math.min(...divide({ left: 0, top: 0, width: 150, height: 90 }, 0.99).map(({ width }) => width)),
  ).toBeGreaterThan(60);
});

it('puts as many tiles into an area as can be recognised', () => {
  expect(gridCapacity({ width: 1240, height: 620 }, 25)).toBe(25);
  const onPhone = gridCapacity({ width: 340, height: 560 }, 25);
  expect(onPhone).toBeGreaterThan(5);
  expect(onPhone).toBeLessThan(15);
  expect(gridCapacity({ width: 50, height: 50 }, 25)).toBe(1);
});

it('puts us in the corner of the other participant', () => {
  const [large, small] = pairLayout({ width: 1280, height: 640 }, 16 / 9, 16 / 9) ?? [];
  if (large === undefined || small === undefined) throw new Error('two rectangles');
  expect(small.left + small.width).toBeLessThan(large.left + large.width);
  expect(small.top + small.height).toBeLessThan(large.top + large.height);
  expect(small.width).toBeLessThan(large.width / 2);
});
