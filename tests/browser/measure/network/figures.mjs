// Computes figures from ticks. A tick says how much the counters of a receiver's audio and video grew between two samples.
import { sum } from '../../lib/numbers.mjs';
import { PICTURE } from './clips.mjs';

/** Media has returned when it works for this long. */
const STEADY_MS = 1000;
/** About the browser's own threshold at 30 frames per second. */
const FREEZE_MS = 200;

/** The share of a tick without decoded audio. */
const missing = ({ audio }) => (audio.totalSamplesReceived > 0 ? audio.concealedSamples / audio.totalSamplesReceived : 1);
export const hasFrames = ({ video }) => video.framesDecoded > 0;
export const hasFullSize = (tick) => hasFrames(tick) && tick.video.height >= PICTURE.height;

export function figures(ticks) {
  const ms = sum(ticks, (tick) => tick.ms);
  const [audio, video] = ['audio', 'video'].map((kind) => (name) => sum(ticks, (tick) => tick[kind][name]));
  const moving = ticks.filter(hasFrames);
  const [gap, squaredGap] = ['totalInterFrameDelay', 'totalSquaredInterFrameDelay'].map((name) => video(name) / video('framesDecoded'));
  return {
    concealed_pct: (100 * (audio('concealedSamples') - audio('silentConcealedSamples'))) / audio('totalSamplesReceived'),
    missing_pct: (100 * sum(ticks, (tick) => missing(tick) * tick.ms)) / ms,
    audio_buffer_ms: (1000 * audio('jitterBufferDelay')) / audio('jitterBufferEmittedCount'),
    video_buffer_ms: (1000 * video('jitterBufferDelay')) / video('jitterBufferEmittedCount'),
    frozen_pct: Math.min(100, (100 * frozenMs(ticks)) / ms),
    // Shows hitches that are too short to count as freezes. For even gaps, rounding can make the variance negative.
    frame_gap_sd_ms: 1000 * Math.sqrt(Math.max(0, squaredGap - gap ** 2)),
    fps: (1000 * video('framesDecoded')) / ms,
    height: sum(moving, (tick) => tick.video.height * tick.ms) / sum(moving, (tick) => tick.ms),
    kbps: (8 * (audio('bytesReceived') + video('bytesReceived'))) / ms,
    audio_kbps: (8 * audio('bytesReceived')) / ms,
    audio_lost_pct: (100 * audio('packetsLost')) / (audio('packetsLost') + audio('packetsReceived')),
    audio_fec_packets: audio('fecPacketsReceived'),
    audio_nacks: audio('nackCount'),
    video_fec_packets: video('fecPacketsReceived'),
    video_resent_kbps: (8 * video('retransmittedBytesReceived')) / ms,
    video_nacks: video('nackCount'),
    plis: video('pliCount'),
    keyframes: video('keyFramesDecoded'),
    video_streams: new Set(moving.map((tick) => tick.video.id)).size,
  };
}

/** The browser counts a freeze when the same stream continues. This adds those that end in another stream, or never. */
function frozenMs(ticks) {
  let [total, gap, stream] = [0, 0, ticks[0]?.video.id];
  for (const { video, ms } of ticks) {
    if (video.id === stream) total += 1000 * (video.totalFreezesDuration + video.totalPausesDuration);
    else if (video.framesDecoded > 0) [total, stream] = [total + gap, video.id];
    gap = video.framesDecoded > 0 ? 0 : gap + ms;
  }
  return total + (gap >= FREEZE_MS ? gap : 0);
}

/** The seconds from `start` until audio, video and its full size are back, or Infinity. */
export function recovery(ticks, start) {
  const secondsUntil = (works, steadyMs) => {
    let since;
    for (const tick of ticks.filter(({ to }) => to > start)) {
      since = works(tick) ? (since ?? Math.max(start, tick.from)) : undefined;
      if (tick.to - since >= steadyMs) return (since - start) / 1000;
    }
    return Infinity;
  };
  return {
    audio_back_s: secondsUntil((tick) => missing(tick) < 0.5, STEADY_MS),
    video_back_s: secondsUntil(hasFrames, STEADY_MS),
    // Longer, because the size often falls only some time after an outage.
    full_back_s: secondsUntil(hasFullSize, 3 * STEADY_MS),
  };
}

/** For each second: the figures that show the course of a call. */
export function timeline(ticks) {
  const seconds = [];
  for (const tick of ticks) (seconds[Math.floor((tick.from - ticks[0].from) / 1000)] ??= []).push(tick);
  const rows = seconds.map(figures);
  const series = (name) => [name, rows.map((row) => Math.round(row[name]))];
  return Object.fromEntries(['missing_pct', 'audio_buffer_ms', 'frozen_pct', 'fps', 'height', 'kbps'].map(series));
}
