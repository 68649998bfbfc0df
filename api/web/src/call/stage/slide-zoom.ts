// The part of a slide that somebody looks at, in terms that fit a tile of any size. Pure.
import { SLIDE_LIMITS } from '@plenary/client';

import { pageAt, topOf, visiblePart } from '../../features/slides/page-area';
import { MIN_ZOOM, type View } from '../../features/whiteboards/editor/framing';
import type { Rect } from '../../ui/rect';
import type { Area } from './layout';
import { MAX_SCALE, WHOLE, zoomedPicture, type Zoom } from './zoom';

/** The room for a page in pixels, and the page that is in it. `ratio` is its width / height. */
export interface Frame extends Area {
  page: number;
  ratio: number;
}

/** A rectangle of a page, in fractions of the page's width and height. */
export interface Part extends Rect {
  page: number;
  /** The page has the width of the tile, whatever its height. */
  fitsWidth?: boolean;
}

/** The page of a frame whose first image is still loading. */
export const NO_PAGE = 0;
/** A part is rounded when it is sent. */
const ALMOST_ALL = 0.995;

/** The top of a page, as wide as the tile. */
export const fitToWidth = (page: number): Part => ({ page, left: 0, top: 0, width: 1, height: 0, fitsWidth: true });

/** After a turn, a part that had the whole width moves to the top of the page. Any other gives way to the whole page. */
export function onPage(part: Part | undefined, page: number): Part | undefined {
  if (part === undefined || part.page === page || page === NO_PAGE) return part;
  return part.width > ALMOST_ALL && part.height < ALMOST_ALL ? { ...part, page, top: 0 } : undefined;
}

/** The largest zoom that shows all of a part. */
export function zoomOn(frame: Frame, part: Part | undefined): Zoom {
  const whole = zoomedPicture(frame, frame.ratio);
  if (part === undefined || whole.width <= 0) return WHOLE;
  const byHeight = part.fitsWidth === true ? Infinity : frame.height / (whole.height * part.height);
  const scale = Math.max(1, Math.min(MAX_SCALE, frame.width / (whole.width * part.width), byHeight));
  return { scale, x: part.left + part.width / 2, y: part.top + part.height / 2 };
}

/** What a zoom shows. */
export function partOf(frame: Frame, zoom: Zoom): Part {
  const picture = zoomedPicture(frame, frame.ratio, zoom);
  const { left, top, width, height } = visiblePart(picture, frame);
  const [x, y] = [picture.width, picture.height];
  return { page: frame.page, left: left / x, top: top / y, width: width / x, height: height / y };
}

export const isWhole = ({ width, height }: Part): boolean => width > ALMOST_ALL && height > ALMOST_ALL;

/** The size of a page in whiteboard units. */
function sizeOf(ratio: number): Area {
  return { width: SLIDE_LIMITS.side * Math.min(1, ratio), height: SLIDE_LIMITS.side / Math.max(1, ratio) };
}

/** What a zoom shows, as a whiteboard's view. Undefined for the whole page. */
export function viewOf(frame: Frame, zoom: Zoom): View | undefined {
  const [part, { width, height }] = [partOf(frame, zoom), sizeOf(frame.ratio)];
  if (frame.page === NO_PAGE || zoom.scale === 1 || isWhole(part)) return undefined;
  const x = (share: number): number => Math.round(share * width);
  const y = (share: number): number => topOf(frame.page) + Math.round(share * height);
  return {
    box: [x(part.left), y(part.top), x(part.left + part.width), y(part.top + part.height)],
    zoom: Math.max(MIN_ZOOM, zoomedPicture(frame, frame.ratio, zoom).width / width),
  };
}

export function partIn({ box: [left, top, right, bottom] }: View, ratio: number): Part {
  const [page, { width, height }] = [pageAt(top), sizeOf(ratio)];
  const size = { width: (right - left) / width, height: (bottom - top) / height };
  return { page, left: left / width, top: (top - topOf(page)) / height, ...size };
}
