// Computes the positions of the tiles. Pure. On the stage, `left` is measured from the edge at which lines of text
// start, so CSS mirrors the layout for right-to-left languages.
import type { Rect } from '../../ui/rect';

export interface Area {
  width: number;
  height: number;
}

/** The range of aspect ratios (width / height) that a tile may have. */
export interface Shape {
  min: number;
  max: number;
}

/** The gap between tiles, in pixels. */
export const GAP = 10;
/** The aspect ratio of most cameras and screens. */
export const WIDESCREEN = 16 / 9;
/** The fraction of a camera's width or height that a tile shows at least. */
const MIN_VISIBLE = 3 / 4;

/** The shapes that crop little of a camera's picture. */
export function cameraShape(ratio = WIDESCREEN): Shape {
  const min = ratio * MIN_VISIBLE;
  return { min, max: Math.max(min, Math.min(WIDESCREEN, ratio / MIN_VISIBLE)) };
}

/**
 * Tiles of equal height, as large as possible, in centred rows. They also have equal widths as far as their shapes
 * allow.
 */
export function gridLayout(shapes: readonly Shape[], area: Area): Rect[] {
  if (area.width <= 0 || area.height <= 0) return [];
  let best: Rect[] = [];
  for (let columns = 1; columns <= shapes.length; columns++) {
    // Skip a number of columns if fewer columns need no more rows, so that the rows are filled evenly.
    if (columns !== Math.ceil(shapes.length / Math.ceil(shapes.length / columns))) continue;
    const rects = inColumns(shapes, columns, area);
    if (best.length === 0 || sizeOf(rects) > sizeOf(best)) best = rects;
  }
  return best.map(rounded);
}

function inColumns(shapes: readonly Shape[], columns: number, area: Area): Rect[] {
  const rows = Array.from({ length: Math.ceil(shapes.length / columns) }, (_, row) =>
    shapes.slice(row * columns, (row + 1) * columns),
  );
  const ratiosIn = (row: Shape[], wanted: number): number[] =>
    row.map(({ min, max }) => Math.min(max, Math.max(min, wanted)));
  /** The height at which the widest row fills the area, if each tile comes as close as it may to the `wanted` ratio. */
  const heightFor = (wanted: number): number =>
    Math.min(...rows.map((row) => (area.width - (row.length - 1) * GAP) / sum(ratiosIn(row, wanted))));
  const height = Math.max(0, Math.min(heightFor(0), (area.height - (rows.length - 1) * GAP) / rows.length));
  // Find the widest ratio that fits at this height, by bisection.
  let [ratio, tooWide] = [0, Math.max(...shapes.map(({ max }) => max))];
  while (tooWide - ratio > 1e-4) {
    const middle = (ratio + tooWide) / 2;
    if (heightFor(middle) >= height) ratio = middle;
    else tooWide = middle;
  }
  const top = (area.height - rows.length * (height + GAP) + GAP) / 2;
  return rows.flatMap((row, index) => {
    const widths = ratiosIn(row, tooWide).map((own) => own * height);
    const start = (area.width - sum(widths) - (row.length - 1) * GAP) / 2;
    return widths.map((width, column) => ({
      left: Math.max(0, start) + sum(widths.slice(0, column)) + column * GAP,
      top: top + index * (height + GAP),
      width,
      height,
    }));
  });
}

/** The fraction of the area that a remote tile of the other orientation must fill for the one-to-one layout. */
const MIN_PAIR_FILL = 0.55;
/** The shapes of a lone tile without video. */
const ANY_SHAPE: Shape = { min: 9 / 19, max: WIDESCREEN };

/**
 * The one-to-one layout: the remote tile fills the area, and the local tile (last) is in its corner. The ratios are
 * those of the videos. Undefined if the remote video would leave much of the area empty, so that a grid is better.
 */
export function pairLayout(area: Area, other: number | undefined, own: number | undefined): Rect[] | undefined {
  const [large] = gridLayout([other === undefined ? ANY_SHAPE : cameraShape(other)], area);
  if (large === undefined) return [];
  if (isPortrait(large) !== isPortrait(area) && sizeOf([large]) < MIN_PAIR_FILL * area.width * area.height)
    return undefined;
  return [large, cornerOf(large, own)];
}

/** The place of the local tile, whose video has the ratio `own`, in the corner of another tile. */
export function cornerOf(large: Rect, own: number | undefined): Rect {
  const ratio = Math.min(WIDESCREEN, Math.max(MIN_VISIBLE, own ?? large.width / large.height));
  const longSide = Math.min(Math.max(Math.max(large.width, large.height) * 0.2, 96), 280);
  const [width, height] = ratio < 1 ? [longSide * ratio, longSide] : [longSide, longSide / ratio];
  const left = large.left + Math.max(0, large.width - width - GAP * 1.6);
  return rounded({ left, top: large.top + Math.max(0, large.height - height - GAP * 1.6), width, height });
}

/** The smallest tile, in pixels, that still shows a face well. */
const SMALLEST: Area = { width: 128, height: 84 };

/**
 * How many tiles fit into a grid while faces stay recognisable; at most `max`. This ignores the cameras' shapes, which
 * are known only for the tiles that are shown.
 */
export function gridCapacity(area: Area, max: number): number {
  const fitting = (side: keyof Area): number => Math.floor((area[side] + GAP) / (SMALLEST[side] + GAP));
  return Math.max(1, Math.min(max, fitting('width') * fitting('height')));
}

/** Portrait areas are split into a top and a bottom part. */
export function isPortrait(area: Area): boolean {
  return area.width < area.height;
}

/** Splits an area in two. The first part gets the fraction `share`, clamped so that each part fits a tile. */
export function divide(area: Rect, share: number): [Rect, Rect] {
  const length = isPortrait(area) ? area.height : area.width;
  const most = Math.max(length / 2, length - GAP - SMALLEST.width);
  const first = Math.round(Math.min(most, Math.max(length - GAP - most, (length - GAP) * share)));
  const rest = Math.max(0, length - GAP - first);
  if (isPortrait(area))
    return [
      { ...area, height: first },
      { ...area, top: area.top + first + GAP, height: rest },
    ];
  return [
    { ...area, width: first },
    { ...area, left: area.left + first + GAP, width: rest },
  ];
}

/** Lays out tiles as a grid within `part`. */
export function gridIn(part: Rect, shapes: readonly Shape[]): Rect[] {
  return gridLayout(shapes, part).map((rect) => ({ ...rect, left: rect.left + part.left, top: rect.top + part.top }));
}

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);
const sizeOf = (rects: readonly Rect[]): number => sum(rects.map(({ width, height }) => width * height));

function rounded(rect: Rect): Rect {
  return {
    left: Math.round(rect.left),
    top: Math.round(rect.top),
    width: Math.floor(rect.width),
    height: Math.floor(rect.height),
  };
}
