// Computes how many buttons fit into the call bar. Pure.

/** The width in pixels from which the bar has three groups: the clock, the actions, and the panels. */
const WIDE_PX = 1100;
/** The width of a button in a narrow bar, including its gap. */
const BUTTON_PX = 50;
/** Extra width for the margins and the larger "Leave" button. */
const EXTRA_PX = 18;
/** The width of the two arrows beside the microphone and the camera. */
const ARROWS_PX = 64;
/** The buttons that are always there: microphone, camera, "More" and "Leave". */
const FIXED = 4;
/** The number of optional buttons that are more important than the arrows. */
const BEFORE_ARROWS = 5;

export interface BarSpace {
  isWide: boolean;
  hasArrows: boolean;
  /** How many optional buttons fit. The rest go into the "More" menu. */
  room: number;
}

/** The result depends only on the width, so that a button that appears later doesn't rearrange the bar. */
export function barSpace(width: number): BarSpace {
  if (width >= WIDE_PX) return { isWide: true, hasArrows: true, room: Infinity };
  const roomIn = (free: number): number => Math.max(0, Math.floor((free - EXTRA_PX) / BUTTON_PX) - FIXED);
  const hasArrows = roomIn(width - ARROWS_PX) >= BEFORE_ARROWS;
  return { isWide: false, hasArrows, room: roomIn(hasArrows ? width - ARROWS_PX : width) };
}
