// Carries real-time text across a reload of the page, since no node keeps it.
import type { Meeting, TypedLine } from '@plenary/client';

import { inTab } from '../../storage/store';

interface Saved {
  lines: readonly TypedLine[];
  draft?: TypedLine | undefined;
  isOpen?: boolean;
  hasFocus?: boolean;
}

const KEY = 'plenary.real-time-text';
/** A later page is no continuation of the call. */
const MAX_AGE_MS = 60_000;

const placeOf = ({ participantId, me }: Meeting): string => [participantId, me?.breakout_room].join();

/** Call this as the page unloads. Browsers write a tab's storage to disk, so an encrypted call keeps only the draft. */
export function save(meeting: Meeting, { lines, ...rest }: Saved): void {
  if (lines.length === 0 && !rest.isOpen) return;
  inTab.setJson(KEY, { ...rest, lines: meeting.encryption ? [] : lines, place: placeOf(meeting), at: Date.now() });
}

/** Clears what was saved, and returns it if it is from this participant and room. */
export function takeSaved(meeting: Meeting): Saved {
  const saved = inTab.getJson(KEY) as (Saved & { place: string; at: number }) | undefined;
  inTab.set(KEY, undefined);
  return saved?.place === placeOf(meeting) && Date.now() - saved.at < MAX_AGE_MS ? saved : { lines: [] };
}
