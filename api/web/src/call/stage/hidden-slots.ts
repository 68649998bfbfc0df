// Tracks which slots' video elements are hidden on screen. Those slots can safely switch to another participant.
import type { ReceivedSlot } from '@plenary/client';

/**
 * The number of animation frames until a DOM change is visible: it is painted in the next frame, then composited, and
 * is on screen when the third frame starts.
 */
const FRAMES_TO_SCREEN = 3;

export class HiddenSlots {
  /** For each hidden slot, a promise that resolves once the slot has actually disappeared from the screen. */
  readonly #hidden = new Map<string, Promise<void>>();
  /** The slots of the previous update. */
  #known = new Set<string>();

  constructor(private readonly painted: (frames: number) => Promise<void> = nextPaint) {}

  /** Call this when the page renders new `slots`. A prepared join has `streams` before it has slots. */
  update(slots: readonly ReceivedSlot[], streams: readonly { key: string }[] = []): void {
    for (const { key, shown, frozen } of slots) {
      // A new, empty slot has no video to hide. It only needs its element, or else its first frame would be lost.
      const frames = shown === null && !this.#known.has(key) ? 1 : FRAMES_TO_SCREEN;
      if (shown !== null && !frozen) this.#hidden.delete(key);
      else if (!this.#hidden.has(key)) this.#hidden.set(key, this.painted(frames));
    }
    this.#known = new Set(slots.map(({ key }) => key));
    for (const { key } of streams) {
      if (!this.#known.has(key) && !this.#hidden.has(key)) this.#hidden.set(key, this.painted(1));
    }
  }

  /** Resolves when the slot's video element is no longer visible. */
  whenHidden(key: string): Promise<void> {
    return this.#hidden.get(key) ?? Promise.resolve();
  }
}

/** Resolves after this many animation frames, or when the page is in the background. */
function nextPaint(frames: number): Promise<void> {
  return new Promise((resolve) => {
    const done = (): void => {
      document.removeEventListener('visibilitychange', checkVisibility);
      resolve();
    };
    // Stop waiting when the page is hidden, because browsers don't paint background pages.
    const checkVisibility = (): void => {
      if (document.visibilityState === 'hidden') done();
    };
    // The first frame's callback can overtake the tasks that start a new element's player, so let those run.
    const finish = frames === 1 ? (): void => void setTimeout(done) : done;
    const wait = (left: number): void => void requestAnimationFrame(() => (left === 1 ? finish() : wait(left - 1)));
    document.addEventListener('visibilitychange', checkVisibility);
    wait(frames);
    checkVisibility();
  });
}
