// Positions on the pages of a deck. Pure.
import { SLIDE_LIMITS } from '@plenary/client';

import type { Rect } from '../../ui/rect';

/** The part of a picture that is inside its room, relative to the picture. */
export function visiblePart(picture: Rect, room: Pick<Rect, 'width' | 'height'>): Rect {
  return {
    left: Math.max(0, -picture.left),
    top: Math.max(0, -picture.top),
    width: Math.min(picture.width, room.width),
    height: Math.min(picture.height, room.height),
  };
}

/** The top edge of a page, in whiteboard coordinates. */
export const topOf = (page: number): number => (page - 1) * SLIDE_LIMITS.pitch;

/** The page that a position in whiteboard coordinates is on. */
export const pageAt = (y: number): number => Math.floor(y / SLIDE_LIMITS.pitch) + 1;
