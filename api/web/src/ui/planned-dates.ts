// Finds the date of a series for which something was prepared.
import { language } from '../text';

/** A series whose time of day has changed keeps what was prepared for each day. */
const TOLERANCE_MS = 12 * 3_600_000;

/** Whether `plannedFor` means the occurrence that starts at `start`, and not a nearer one of `starts`. */
export function isPlannedFor(plannedFor: string | undefined, start: string, starts: readonly string[]): boolean {
  if (plannedFor === undefined) return false;
  const distance = (one: string): number => Math.abs(Date.parse(one) - Date.parse(plannedFor));
  return distance(start) < TOLERANCE_MS && starts.every((other) => distance(other) >= distance(start));
}

interface Dated {
  planned_for?: string | undefined;
}

/** Sorts what is for today first, then what has no date, and then the other dates, nearest first. */
export function todayFirst(one: Dated, other: Dated, now = Date.now()): number {
  const distance = ({ planned_for: date }: Dated): number =>
    date === undefined ? TOLERANCE_MS : Math.abs(Date.parse(date) - now);
  return distance(one) - distance(other);
}

export const dayOf = (date: string): string =>
  new Date(date).toLocaleDateString(language, { weekday: 'short', day: 'numeric', month: 'short' });
