// The zoom of a shared screen. Pure. Positions are in pixels from the top left corner of the screen's tile.
import type { Rect } from '../../ui/rect';
import { WIDESCREEN, type Area } from './layout';

export interface Point {
  x: number;
  y: number;
}

/** `x` and `y` are the point of the picture in the middle of the tile, as fractions of the picture's size. */
export interface Zoom extends Point {
  /** 1 shows the whole picture. */
  scale: number;
}

export const WHOLE: Zoom = { scale: 1, x: 0.5, y: 0.5 };
export const MAX_SCALE = 5;
/** The factor by which a double tap zooms in. */
export const DOUBLE_TAP = 2.5;

/** The rectangle of the picture, which leaves no more of the tile empty than it must. `ratio` is width / height. */
export function zoomedPicture(tile: Area, ratio = WIDESCREEN, { scale, x, y } = WHOLE): Rect {
  const width = Math.min(tile.width, tile.height * ratio) * scale;
  const height = width / ratio;
  const start = (room: number, length: number, middle: number): number =>
    length <= room ? (room - length) / 2 : Math.min(0, Math.max(room - length, room / 2 - middle * length));
  return { left: start(tile.width, width, x), top: start(tile.height, height, y), width, height };
}

/** A gesture: the point of the picture that is at `from` moves to `to`, and the picture grows by `factor`. */
export interface Move {
  from: Point;
  to: Point;
  factor: number;
}

export function moved(tile: Area, ratio: number | undefined, zoom: Zoom, { from, to, factor }: Move): Zoom {
  const scale = Math.min(MAX_SCALE, zoom.scale * factor);
  // Zooming in and out by the same steps leaves a rounding error.
  if (scale < 1.001) return WHOLE;
  const { left, top, width, height } = zoomedPicture(tile, ratio, zoom);
  const growth = scale / zoom.scale;
  return {
    scale,
    x: (from.x - left + (tile.width / 2 - to.x) / growth) / width,
    y: (from.y - top + (tile.height / 2 - to.y) / growth) / height,
  };
}
