// Keeps a slot's video in sync with its audio, by delaying whichever is early. Pure.
//
// Browsers do that, too, but so slowly that the active speaker changes before both are in sync.

/** Video that is this late is left alone, because removing the offset would add delay. */
const MAX_LAG_MS = 10;
/** A browser's sender reports date audio by when it was sent: one packet and the encoder's lookahead after its capture. */
const AUDIO_LAG_MS = 25;
/** The usual shift on a clean link. */
const INITIAL_SHIFT_MS = 45;
/** A repaired frame is shown late, and no frame early. So the largest lead in this many samples is that of most frames. */
const SAMPLES = 3;
/** The fraction of the offset that each sample corrects. The browser's own correction runs at the same time. */
const GAIN = 0.25;
/** Chromium changes a video's delay by at most 100 ms per second. */
const MAX_STEP_MS = 25;
/** Longer delays would disturb the conversation. */
const MAX_DELAY_MS = { audio: 80, video: 400 };

export class LipSync {
  /** A positive shift delays video, a negative one audio. */
  shiftMs = 0;
  /** How far video would have been ahead without the shift. */
  #leads: number[] = [];
  #idleSamples = 0;

  /** Takes how far video is ahead by its timestamps, and the lead that it may keep. */
  update(leadMs: number, maxLeadMs: number): void {
    const { shiftMs } = this;
    this.#idleSamples = 0;
    this.#leads = [...this.#leads, leadMs + AUDIO_LAG_MS + shiftMs].slice(-SAMPLES);
    const aheadMs = Math.max(...this.#leads) - shiftMs;
    const towards = (goalMs: number): number => shiftMs + clamp((aheadMs - goalMs) * GAIN, -MAX_STEP_MS, MAX_STEP_MS);
    this.shiftMs =
      (shiftMs || aheadMs) > 0
        ? clamp(towards(maxLeadMs), 0, MAX_DELAY_MS.video)
        : clamp(towards(-MAX_LAG_MS), -MAX_DELAY_MS.audio, 0);
  }

  /** Takes a sample without timestamps, for which a browser needs two sender reports. */
  guess(hasTargets: boolean): void {
    this.#idleSamples = 0;
    this.shiftMs = hasTargets ? 0 : INITIAL_SHIFT_MS;
  }

  /** Takes a sample without audio or without video. Neither must go on waiting for one that has ended. */
  idle(): void {
    if (++this.#idleSamples > SAMPLES) this.shiftMs -= clamp(this.shiftMs, -MAX_STEP_MS, MAX_STEP_MS);
  }
}

export function clamp(value: number, min: number, max: number): number {
  return Math.min(Math.max(value, min), max);
}
