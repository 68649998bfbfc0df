// Orders what was prepared for the dates of a series, during a call.
import { language } from '../../text';
import { TOLERANCE_MS } from './dates';

type Dated = { planned_for?: string | undefined };

/** Sorts what is for today first, then what has no date, and then the other dates, nearest first. */
export function todayFirst(one: Dated, other: Dated, now = Date.now()): number {
  const distance = ({ planned_for: date }: Dated): number =>
    date === undefined ? TOLERANCE_MS : Math.abs(Date.parse(date) - now);
  return distance(one) - distance(other);
}

export const dayOf = (date: string): string =>
  new Date(date).toLocaleDateString(language, { weekday: 'short', day: 'numeric', month: 'short' });
