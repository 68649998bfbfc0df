// Maps a recording's files to its timeline, and selects the files to play at a given time. Pure. All times are
// milliseconds since the start of the recording.
import type { RecordedSpan, RecordedTrack, RecordingDetails, RecordingPlayback } from '@plenary/client';

/** What the server has said about a recording. */
export interface Content {
  recording: RecordingDetails;
  layout: RecordingPlayback;
  /** The layout includes the cuts that can be undone. */
  isUncut: boolean;
}

/** A piece of a file. */
export interface Piece extends RecordedSpan {
  /** The piece's offset in the file, in milliseconds. */
  file_ms: number;
}

/** A file that an element can play. */
export interface Medium {
  /** Unlike the name, this changes with the file's content. */
  id: string;
  name: string;
  kind: 'sound' | 'composite' | 'camera' | 'screen';
  /** The media type, for `canPlayType`. */
  type: string;
  pieces: readonly Piece[];
}

export interface Media {
  /** Everyone's mixed sound. */
  sound: Medium;
  composite: Medium | undefined;
  /** The stretches in which a camera or screen was shown, in order. */
  clips: readonly Medium[];
  /** Each whole camera and screen, for those who may have them. */
  tracks: readonly Medium[];
}

/** The composite video. */
export const COMPOSITE = 'recording.mp4';

/** A camera and a screen, and the next of each. With the sound, they leave one of a browser's six connections free. */
export const MAX_PICTURES = 4;
/** How long before it is shown a file is loaded. */
const AHEAD_MS = 4000;

/** RFC 6381: the profiles that browsers send. */
const CODECS: Record<RecordedTrack['codec'], string> = {
  opus: 'opus',
  vp8: 'vp8',
  vp9: 'vp09.00.31.08',
  av1: 'av01.0.05M.08',
  h264: 'avc1.42E01F',
  h265: 'hvc1.1.6.L93.B0',
};

export const idOf = ({ layout, isUncut }: Content, name: string): string =>
  `${layout.version}${isUncut ? ' uncut' : ''} ${name}`;

export function mediaOf(content: Content): Media {
  const { recording, layout } = content;
  const medium = (name: string, kind: Medium['kind'], type: string, pieces: Piece[]): Medium => ({
    id: idOf(content, name),
    name,
    kind,
    type,
    pieces,
  });
  const video = (file: RecordingPlayback['clips'][number] | RecordedTrack, active: readonly RecordedSpan[]): Medium =>
    medium(
      file.name,
      file.source === 'screen' ? 'screen' : 'camera',
      `${file.media_type}; codecs="${CODECS[file.codec]}"`,
      active.map(({ start_ms, end_ms }) => ({ start_ms, end_ms, file_ms: start_ms - file.start_ms })),
    );
  const composed = recording.files.find(({ name }) => name === COMPOSITE)?.active;
  return {
    sound: medium(layout.sound.name, 'sound', 'audio/webm; codecs="opus"', backToBack(layout.sound.active)),
    // The composite is replaced some time after the version changes.
    composite: composed
      ? {
          ...medium(COMPOSITE, 'composite', 'video/mp4', backToBack(composed)),
          id: idOf(content, JSON.stringify(composed)),
        }
      : undefined,
    clips: layout.clips.map((clip) => video(clip, [clip])),
    tracks: recording.tracks.filter(({ codec }) => codec !== 'opus').map((track) => video(track, track.active)),
  };
}

function backToBack(spans: readonly RecordedSpan[]): Piece[] {
  let file_ms = 0;
  return spans.map((span) => {
    const piece = { ...span, file_ms };
    file_ms += span.end_ms - span.start_ms;
    return piece;
  });
}

export const isIn = (at: number, { start_ms, end_ms }: RecordedSpan): boolean => at >= start_ms && at < end_ms;

export const covers = ({ pieces }: Medium, at: number): boolean => pieces.some((piece) => isIn(at, piece));

/** The position within a file. For a time that the file lacks, it is that of the next piece, or the file's end. */
export function fileTime({ pieces }: Medium, at: number): number {
  const piece = pieces.find(({ end_ms }) => at < end_ms) ?? pieces.at(-1);
  return piece === undefined ? 0 : piece.file_ms + Math.max(0, Math.min(at, piece.end_ms) - piece.start_ms);
}

/** The inverse of `fileTime`. */
export function recordingTime({ pieces }: Medium, time: number): number {
  const piece = pieces.findLast(({ file_ms }) => file_ms <= time);
  return piece === undefined ? 0 : Math.min(piece.end_ms, piece.start_ms + time - piece.file_ms);
}

/** What is played from a time on, for as long as files are loaded in advance. Gaps take no time. */
export function upcoming(sound: Medium, at: number): RecordedSpan {
  return { start_ms: at, end_ms: Math.max(at + 1, recordingTime(sound, fileTime(sound, at) + AHEAD_MS)) };
}

export const overlap = (one: RecordedSpan, other: RecordedSpan): boolean =>
  one.start_ms < other.end_ms && other.start_ms < one.end_ms;

/** The videos to show at the start of `span`, and all to load. A `chosen` track replaces the clips while it lasts. */
export function select(
  clips: readonly Medium[],
  chosen: Medium | undefined,
  span: RecordedSpan,
): { shown: Medium[]; loaded: Medium[] } {
  const showsChosen = chosen !== undefined && covers(chosen, span.start_ms);
  const candidates =
    showsChosen && covers(chosen, span.end_ms - 1) ? [chosen] : [...(chosen ? [chosen] : []), ...clips];
  const loaded = candidates.filter(({ pieces }) => pieces.some((piece) => overlap(piece, span))).slice(0, MAX_PICTURES);
  return { shown: showsChosen ? [chosen] : loaded.filter((one) => covers(one, span.start_ms)), loaded };
}

/** The times at which the picture changes, in order. */
export function changesOf({ scenes, clips, slides }: RecordingPlayback): number[] {
  return [...scenes, ...clips, ...slides]
    .flatMap((span) => [span.start_ms, span.end_ms])
    .sort((one, other) => one - other);
}
