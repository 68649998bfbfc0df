// Decides to which date of a series something prepared belongs. Pure.

/** A series whose time of day has changed keeps what was prepared for each day. */
export const TOLERANCE_MS = 12 * 3_600_000;

/** Whether `plannedFor` means the occurrence that starts at `start`, and not a nearer one of `starts`. */
export function isPlannedFor(plannedFor: string | undefined, start: string, starts: readonly string[]): boolean {
  if (plannedFor === undefined) return false;
  const distance = (one: string): number => Math.abs(Date.parse(one) - Date.parse(plannedFor));
  return distance(start) < TOLERANCE_MS && starts.every((other) => distance(other) >= distance(start));
}
