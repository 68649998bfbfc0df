// Chooses the quality of a background effect, so that the effect leaves enough CPU time for the call.

export interface EffectQuality {
  /** The most pixels on the shorter side of a frame. */
  size: number;
  /** The most frames per second. */
  frameRate: number;
  /** How many frames share one mask. */
  framesPerMask: number;
}

/** The best quality comes first. Each costs about half of the one before. An older mask would trail a moving person. */
const LEVELS = [
  { size: 1080, frameRate: 30, framesPerMask: 1 },
  { size: 720, frameRate: 30, framesPerMask: 2 },
  { size: 540, frameRate: 15, framesPerMask: 1 },
  { size: 360, frameRate: 10, framesPerMask: 1 },
  { size: 270, frameRate: 5, framesPerMask: 1 },
] as const satisfies EffectQuality[];

/** The load is the share of this time that frames spend in the effect. */
const WINDOW_MS = 2000;
/** Above this load, the quality goes down. At 30 frames per second, this is 23 ms per frame. */
const HIGH_LOAD = 0.7;
/** Below this load, there is room for the next better quality. */
const LOW_LOAD = 0.35;
/** How long the load must be low before the quality goes up. The time doubles whenever that was too much. */
const PATIENCE_MS = { first: 10_000, longest: 160_000 };
/** Cameras deliver frames a little early or late. */
const JITTER_MS = 12;

export class Governor {
  /** The mean time per frame in the last window. */
  frameMs = 0;
  /** Whether even the lowest quality is too much. */
  isOverloaded = false;
  #level = 0;
  #window: { start: number; busyMs: number; frames: number } | undefined;
  #calmMs = 0;
  #patienceMs: number = PATIENCE_MS.first;
  #raisedAt = -Infinity;
  #nextFrameAt = -Infinity;

  get quality(): EffectQuality {
    return LEVELS[this.#level] ?? LEVELS[0];
  }

  get isReduced(): boolean {
    return this.#level > 0;
  }

  /** Whether to process a frame that arrives now. Other frames are dropped. */
  admits(now: number): boolean {
    if (now < this.#nextFrameAt - JITTER_MS) return false;
    const interval = 1000 / this.quality.frameRate;
    // A late frame does not delay the following ones, unless it is later than a whole interval.
    this.#nextFrameAt = Math.max(this.#nextFrameAt, now - interval) + interval;
    return true;
  }

  /** Counts a frame that was processed from `start` to `end`. Returns whether there are new figures. */
  record(start: number, end: number): boolean {
    const window = this.#window;
    if (window === undefined) {
      // The first frame includes the model's warm-up, so it does not count as load.
      this.frameMs = end - start;
    } else {
      window.busyMs += end - start;
      window.frames++;
      if (end - window.start < WINDOW_MS) return false;
      this.frameMs = window.busyMs / window.frames;
      this.#adapt(window.busyMs / (end - window.start), end - window.start, end);
    }
    this.#window = { start: end, busyMs: 0, frames: 0 };
    return true;
  }

  #adapt(load: number, elapsedMs: number, now: number): void {
    const isLowest = this.#level === LEVELS.length - 1;
    // An overload ends only when the load is clearly lower, so that a warning does not come and go.
    this.isOverloaded = isLowest && load > (this.isOverloaded ? LOW_LOAD : HIGH_LOAD);
    this.#calmMs = load < LOW_LOAD ? this.#calmMs + elapsedMs : 0;
    if (load > HIGH_LOAD && !isLowest) {
      this.#level++;
      const wasTooMuch = now - this.#raisedAt < PATIENCE_MS.first;
      this.#patienceMs = wasTooMuch ? Math.min(2 * this.#patienceMs, PATIENCE_MS.longest) : PATIENCE_MS.first;
    } else if (this.isReduced && this.#calmMs >= this.#patienceMs) {
      this.#level--;
      this.#calmMs = 0;
      this.#raisedAt = now;
    }
  }
}
