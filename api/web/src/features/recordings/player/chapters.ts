// The points in a recording that users can jump to. Pure.
import type { MissingReason, RecordedSpan, RecordingDetails, RecordingPlayback } from '@plenary/client';

import { undoableOf } from '../cuts';
import { overlap } from './media';

export interface Chapter extends RecordedSpan {
  key: string;
  kind: 'slide' | 'speaker' | 'screen' | 'whiteboard' | 'gap' | 'cut';
  /** The person's or whiteboard's name, or the slide's title. */
  name?: string | null;
  /** For a gap: why the recorded part can't be played. */
  missing?: MissingReason | null;
  /** For a slide: its number, and the name of its image. */
  page?: number;
  picture?: string | null;
}

export function chaptersOf(recording: RecordingDetails, layout: RecordingPlayback): Chapter[] {
  const of = <T extends RecordedSpan>(
    kind: Chapter['kind'],
    spans: readonly T[],
    describe?: (one: T) => Partial<Chapter>,
  ): Chapter[] =>
    spans.map((one, index) => ({
      key: `${kind} ${String(index)}`,
      kind,
      // A cut may reach beyond what was recorded.
      start_ms: Math.max(one.start_ms, recording.start_ms),
      end_ms: Math.min(one.end_ms, recording.end_ms),
      ...describe?.(one),
    }));
  // Only those who get the separate tracks learn the names of whiteboards.
  const nameAt = (span: RecordedSpan): string | null =>
    recording.whiteboards.find(({ active }) => active.some((one) => overlap(one, span)))?.whiteboard_name ?? null;
  return [
    ...of('slide', layout.slides, ({ title, page, picture }) => ({ name: title, page, picture })),
    ...of('speaker', recording.speakers, (one) => ({ name: one.participant_name })),
    ...of('screen', recording.screens, (one) => ({ name: one.participant_name })),
    ...of('whiteboard', whiteboardSpans(layout), (span) => ({ name: nameAt(span) })),
    ...of('gap', recording.gaps, ({ missing }) => ({ missing })),
    ...of('cut', undoableOf(recording)),
  ].sort((one, other) => one.start_ms - other.start_ms);
}

/** Each showing of a whiteboard that has no slides. It goes on through changes of speaker. */
function whiteboardSpans({ scenes, slides }: RecordingPlayback): RecordedSpan[] {
  const decks = new Set(slides.map(({ whiteboard }) => whiteboard));
  const spans: RecordedSpan[] = [];
  for (const [index, { whiteboard, start_ms, end_ms }] of scenes.entries()) {
    if (whiteboard === null || decks.has(whiteboard)) continue;
    const last = spans.at(-1);
    if (last !== undefined && scenes[index - 1]?.whiteboard === whiteboard) last.end_ms = end_ms;
    else spans.push({ start_ms, end_ms });
  }
  return spans;
}
