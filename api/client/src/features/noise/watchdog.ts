// Detects an audio context that doesn't run in real time. Its output is then silent or choppy, without any error.
import type { NoiseFailure } from './noise';

const INTERVAL_MS = 1000;
/** The context is late if its clock advances by less than this share of the elapsed time. */
const MIN_SPEED = 0.9;
/** How many checks in a row must fail. A single one also fails when the computer wakes from sleep. */
const PATIENCE: Record<NoiseFailure, number> = { stopped: 3, overloaded: 5 };

/** Resumes the context whenever it is suspended. Calls `onFailure` at most once, and returns a function that stops. */
export function watchContext(context: AudioContext, onFailure: (failure: NoiseFailure) => void): () => void {
  const resume = (): void => {
    if (context.state !== 'running') context.resume().catch(() => undefined);
  };
  let last = { audioMs: context.currentTime * 1000, at: performance.now() };
  let failed = 0;
  const timer = setInterval(() => {
    const now = { audioMs: context.currentTime * 1000, at: performance.now() };
    const isRunning = context.state === 'running';
    failed = isRunning && now.audioMs - last.audioMs >= MIN_SPEED * (now.at - last.at) ? 0 : failed + 1;
    last = now;
    const failure = isRunning ? 'overloaded' : 'stopped';
    if (failed < PATIENCE[failure]) return resume();
    clearInterval(timer);
    onFailure(failure);
  }, INTERVAL_MS);
  resume();
  return () => clearInterval(timer);
}
