// Finds out whether someone is missing from the recording or the live stream. Pure.
import type { ConsentList, Member } from '@plenary/client';

export type Missing = 'recording' | 'stream' | 'both';

/** The server lists at most this many people who have agreed to the stream. */
const MAX_STREAMED = 1000;

/**
 * `recording` and `streamed` are the consents, while each is running. Someone who is absent from a truncated list may
 * have agreed, and doesn't count as missing.
 */
export function missingFrom(
  { id, breakout_room: room }: Member,
  recording: ConsentList | undefined,
  streamed: readonly string[] | undefined,
): Missing | undefined {
  const isUnrecorded =
    recording !== undefined &&
    (recording.more === true ? recording.declined.includes(id) : !recording.agreed.includes(id));
  // Only the main room is streamed.
  const isUnstreamed =
    streamed !== undefined && room === undefined && streamed.length < MAX_STREAMED && !streamed.includes(id);
  if (isUnrecorded) return isUnstreamed ? 'both' : 'recording';
  return isUnstreamed ? 'stream' : undefined;
}
