// The messages between a background effect and its worker. The worker answers each request once, in order.

export type Blur = 'light' | 'strong';

/** A camera frame. Browsers without `MediaStreamTrackProcessor` use bitmaps. */
export type Frame = VideoFrame | ImageBitmap;

/** The URLs of the runtime and of the models. */
export interface ModelFiles {
  runtime: string;
  landscape: string;
  square: string;
}

export type WorkerRequest =
  | { type: 'load'; files: ModelFiles }
  | { type: 'background'; background: Blur | ImageBitmap }
  /** `size` limits the shorter side of the result, in pixels. */
  | { type: 'frame'; frame: Frame; size: number; reusesMask: boolean }
  /** Browsers slow down the timers of a hidden page, but not those of its workers. */
  | { type: 'wait'; ms: number };

export interface WorkerReply {
  frame?: Frame | undefined;
  error?: string;
}

export function sizeOf(frame: Frame): { width: number; height: number } {
  return 'displayWidth' in frame
    ? { width: frame.displayWidth, height: frame.displayHeight }
    : { width: frame.width, height: frame.height };
}
