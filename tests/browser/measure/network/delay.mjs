// Computes delay and lip sync by finding what was played in what was captured. The browser's own estimates would trust the
// sender reports, which Plenary writes.
import { median, quantile, sum } from '../../lib/numbers.mjs';

const WINDOW_MS = 1000;
const MAX_AUDIO_DELAY_MS = 2000;
/** Below this, too much of a window was concealed or stretched. */
const MIN_CORRELATION = 0.8;
/** Audio is recorded after a chunk has been captured, but before it is played. */
const CHUNK_MS = 10;

const within = (samples, from, to) => samples.filter(([at]) => at >= from && at < to);

/** `captured` and `played` come from `installRecorders`. `outputMs` is the latency of the receiver's audio device. */
export function delays(captured, played, { start, end, outputMs }) {
  const frames = within(played.frames, start, end).flatMap(([at, number]) => {
    const original = captured.frames.findLast((frame) => frame[1] === number && frame[0] < at);
    return original ? [[at, at - original[0]]] : [];
  });
  const videoDelays = (from, to) => within(frames, from, to).map(([, ms]) => ms);
  const envelope = interpolate(captured.levels);
  const starts = Array.from({ length: Math.floor((end - start) / WINDOW_MS) }, (_, index) => start + index * WINDOW_MS);
  const video = starts.map((from) => median(videoDelays(from, from + WINDOW_MS)));
  const audio = starts.map((from) => bestLag(envelope, within(played.levels, from, from + WINDOW_MS)) + CHUNK_MS + outputMs);
  const offsets = video.map((ms, index) => ms - audio[index]).filter(Number.isFinite);
  return {
    video_delay_ms: median(videoDelays(start, end)),
    video_delay_p95_ms: quantile(videoDelays(start, end), 0.95),
    audio_delay_ms: median(audio.filter(Number.isFinite)),
    audio_output_ms: outputMs,
    lip_sync_ms: median(offsets),
    lip_sync_p90_ms: quantile(offsets.map(Math.abs), 0.9),
    timeline: { video_delay_ms: video.map(Math.round), audio_delay_ms: audio.map(Math.round) },
  };
}

/** Returns a function that gives the level at any millisecond. */
function interpolate(levels) {
  const first = levels[0]?.[0];
  const values = [];
  for (const [index, [to, next]] of levels.slice(1).entries()) {
    const [from, level] = levels[index];
    for (let at = from; at < to; at++) values[at - first] = level + ((next - level) * (at - from)) / (to - from);
  }
  return (at) => values[at - first] ?? 0;
}

/** The lag in ms at which `levels` correlate best with the envelope, or NaN. */
function bestLag(envelope, levels) {
  if (levels.length < WINDOW_MS / CHUNK_MS / 2) return NaN;
  const mean = sum(levels, ([, level]) => level) / levels.length;
  const variation = sum(levels, ([, level]) => (level - mean) ** 2);
  let best = { lag: NaN, correlation: MIN_CORRELATION };
  for (let lag = 0; lag < MAX_AUDIO_DELAY_MS; lag += 2) {
    let [total, squares, products] = [0, 0, 0];
    for (const [at, level] of levels) {
      const original = envelope(at - lag);
      total += original;
      squares += original ** 2;
      products += original * (level - mean);
    }
    const correlation = products / Math.sqrt(variation * (squares - total ** 2 / levels.length));
    if (correlation > best.correlation) best = { lag, correlation };
  }
  return best.lag;
}
