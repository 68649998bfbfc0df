import type { StoredRecording } from '@plenary/client';

import { dateTime } from '../../text/time';

/** A recording's start in the reader's time zone, and its breakout room. */
export function nameOf({
  started_at: start,
  room_name: room,
}: Pick<StoredRecording, 'started_at' | 'room_name'>): string {
  return room === null ? dateTime(start) : `${dateTime(start)} · ${room}`;
}
