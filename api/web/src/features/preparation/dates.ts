// Decides to which date of a series something prepared belongs. Pure.
import type { Recurrence } from '@plenary/client';

/** A series whose time of day has changed keeps what was prepared for each day. */
const TOLERANCE_MS = 12 * 3_600_000;

/** Whether `plannedFor` means the occurrence that starts at `start`, and not a nearer one of `starts`. */
export function isPlannedFor(
  plannedFor: string | undefined,
  start: string,
  starts: readonly string[],
  moved: Recurrence['moved'],
): boolean {
  if (plannedFor === undefined) return false;
  const isMoved = ({ original_start_time: from }: Recurrence['moved'][number]): boolean =>
    Date.parse(from) === Date.parse(plannedFor);
  const planned = Date.parse(moved.find(isMoved)?.start_time ?? plannedFor);
  const distance = (one: string): number => Math.abs(Date.parse(one) - planned);
  return distance(start) < TOLERANCE_MS && starts.every((other) => distance(other) >= distance(start));
}

/** The time to store for an occurrence. It is the rule's, which stays the same however often the occurrence is moved. */
export function plannedTimeOf(start: string, moved: Recurrence['moved']): string {
  return moved.find(({ start_time: to }) => Date.parse(to) === Date.parse(start))?.original_start_time ?? start;
}
