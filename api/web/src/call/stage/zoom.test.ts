import { expect, it } from 'vitest';

import { MAX_SCALE, moved, WHOLE, zoomedPicture, type Point, type Zoom } from './zoom';

const TILE = { width: 400, height: 300 };
const RATIO = 2;

const zoomAt = (at: Point, factor: number, zoom = WHOLE): Zoom =>
  moved(TILE, RATIO, zoom, { from: at, to: at, factor });
const pan = (zoom: Zoom, x: number): Zoom =>
  moved(TILE, RATIO, zoom, { from: { x: 0, y: 0 }, to: { x, y: 0 }, factor: 1 });

it('shows the whole picture in the middle of a tile with another shape', () => {
  expect(zoomedPicture(TILE, RATIO)).toEqual({ left: 0, top: 50, width: 400, height: 200 });
  expect(zoomedPicture(TILE, 1)).toEqual({ left: 50, top: 0, width: 300, height: 300 });
});

it('keeps the point under the pointer in place', () => {
  expect(zoomedPicture(TILE, RATIO, zoomAt({ x: 100, y: 150 }, 2))).toEqual({
    left: -100,
    top: -50,
    width: 800,
    height: 400,
  });
});

it('stops panning at the edge, and follows the way back immediately', () => {
  const atEdge = pan(zoomAt({ x: 200, y: 150 }, 2), 5000);
  expect(zoomedPicture(TILE, RATIO, atEdge).left).toBe(0);
  expect(zoomedPicture(TILE, RATIO, pan(atEdge, -100)).left).toBe(-100);
  expect(zoomedPicture(TILE, RATIO, pan(atEdge, -5000)).left).toBe(-400);
});

it('limits the scale', () => {
  const closest = zoomAt({ x: 0, y: 0 }, 100);
  expect(closest.scale).toBe(MAX_SCALE);
  expect(zoomAt({ x: 0, y: 0 }, 0.01, closest)).toBe(WHOLE);
});
