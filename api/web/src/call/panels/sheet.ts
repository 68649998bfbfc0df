// Decides when a panel is a bottom sheet instead of a column beside the call.
import { MediaQuery } from 'svelte/reactivity';

/** Phones and narrow windows in portrait orientation. */
export const SHEET = new MediaQuery('(max-width: 760px) and (orientation: portrait)');

/** Phones in landscape orientation. With a panel open, there is room for the tiles but not for the pager. */
export const LOW = new MediaQuery('(max-height: 480px)');

/** Only those phones, and not a desktop's window that is zoomed in. */
export const SIDEWAYS = new MediaQuery('(max-height: 480px) and (orientation: landscape) and (pointer: coarse)');

/**
 * The heights of a sheet, as fractions of the space between header and controls. The stage keeps a few pixels, so that
 * it still has a size and unsubscribes from the videos that are covered.
 */
export const [HALF, FULL] = [0.6, 0.98];

/** The height that a sheet snaps to when released at `height`, or `closed`. */
export function settle(height: number): number | 'closed' {
  if (height < HALF / 2) return 'closed';
  return height < (HALF + FULL) / 2 ? HALF : FULL;
}
