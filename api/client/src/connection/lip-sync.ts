// Keeps a slot's video in sync with its audio, by delaying whichever is early. Pure.
//
// Browsers do that, too, but so slowly that the active speaker changes before both are in sync.

/** The offset that is left alone, because removing it would add delay. It is half of what people can notice. */
const TOLERANCE_MS = 20;
/** The fraction of the offset that each sample corrects. The browser's own correction runs at the same time. */
const GAIN = 0.25;
/** Limits the effect of one sample, which may be taken just after a late frame. */
const MAX_STEP_MS = 20;
/** Longer delays would disturb the conversation. */
const MAX_DELAY_MS = { audio: 80, video: 400 };

/** Returns the next shift for a video that is `aheadMs` ahead. A positive shift delays video, a negative one audio. */
export function nextShift(shiftMs: number, aheadMs: number): number {
  const towards = (goalMs: number): number => shiftMs + clamp((aheadMs - goalMs) * GAIN, -MAX_STEP_MS, MAX_STEP_MS);
  return (shiftMs || aheadMs) > 0
    ? clamp(towards(TOLERANCE_MS), 0, MAX_DELAY_MS.video)
    : clamp(towards(-TOLERANCE_MS), -MAX_DELAY_MS.audio, 0);
}

export function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}
