// What people may do with a recording. Responses leave out an access that includes everything. Pure.
import type { RecordingAccess, RecordingShare } from '@plenary/client';

export type ShareAccess = Exclude<RecordingAccess, 'hosts'>;

export const SHARE_LEVELS: readonly ShareAccess[] = ['play', 'download', 'tracks'];

/** Whether a share allows more than attendees get. Those in its audience then get more too. */
export function exceeds(share: RecordingShare | null, attendees: RecordingAccess): boolean {
  if (share === null) return false;
  return attendees === 'hosts' || (attendees === 'play' && share.access !== 'play');
}
