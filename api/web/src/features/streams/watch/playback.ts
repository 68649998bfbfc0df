// Decides when the watch page plays, and which caption it shows. Pure.
import type { Branding } from '@plenary/client';

/** The content of `status.json`. A link that the server doesn't know is `invalid`. */
export interface Status {
  state: 'waiting' | 'live' | 'interrupted' | 'ended' | 'invalid';
  title?: string;
  starts_at?: string | null;
  /** Changes with each stream and each takeover. */
  generation?: string | null;
  captions?: boolean;
  branding?: Branding;
}

export interface Playback {
  generation: Status['generation'];
  hasFailed: boolean;
  hasEnded: boolean;
  isPaused: boolean;
  /** The time since the video last advanced. */
  stalledMs: number;
}

export interface CaptionLine {
  /** Unix time in ms. */
  at: number;
  name: string | null;
  text: string;
}

/** A stall without an error may be a slow network, on which an early restart would discard every segment. */
const MAX_STALL_MS = 6000;
/** A video that plays reports its time at least every 250 ms. */
const DRAINED_MS = 500;
const CAPTION_MS = 6000;

export function nextStep({ state, generation }: Status, playback: Playback | undefined): 'load' | 'keep' | 'stop' {
  if (playback === undefined) return state === 'live' ? 'load' : 'keep';
  const { hasFailed, hasEnded, isPaused, stalledMs } = playback;
  if (state === 'invalid') return 'stop';
  if (state !== 'live') {
    // Viewers are a few seconds behind, and after a stop the last segments can still be on their way.
    const isDrained = hasEnded || hasFailed || state === 'interrupted';
    return stalledMs > (isDrained ? DRAINED_MS : MAX_STALL_MS) ? 'stop' : 'keep';
  }
  if (isPaused) return 'keep';
  return hasFailed || generation !== playback.generation || stalledMs > MAX_STALL_MS ? 'load' : 'keep';
}

/** The text of the WebVTT cue for the picture of this Unix time. Empty if there is none. */
export function cueAt(lines: readonly CaptionLine[], time: number): string {
  const line = lines.filter(({ at }) => at <= time && time < at + CAPTION_MS).at(-1);
  return [line?.name, line?.text].filter(Boolean).join(': ').replaceAll('&', '&amp;').replaceAll('<', '&lt;');
}
