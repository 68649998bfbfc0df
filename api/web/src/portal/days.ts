// Calendar days in the reader's time zone. A day is written as `2027-01-31`.
import type { Instant } from '../text/time';
import { addDays, localTime } from './wall-clock';

export type Day = string;

export function isDay(text: string): boolean {
  return /^[12]\d{3}-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));
}

/** The first day of a day's week. `firstWeekday` is 1 for Monday and 7 for Sunday. */
export function startOfWeek(day: Day, firstWeekday: number): Day {
  return addDays(day, -((new Date(day).getUTCDay() - firstWeekday + 7) % 7));
}

/** The day on which weeks begin in the browser's region. Browsers that don't know it get Monday. */
export function firstWeekday(): number {
  const locale: object & { getWeekInfo?: () => { firstDay: number } } = new Intl.Locale(navigator.language);
  return locale.getWeekInfo?.().firstDay ?? 1;
}

/** Groups the items of a sorted list by their day. */
export function byDay<T>(items: readonly T[], timeOf: (item: T) => Instant, timeZone: string): [Day, T[]][] {
  const groups = new Map<Day, T[]>();
  for (const item of items) {
    const { day } = localTime(timeOf(item), timeZone);
    groups.set(day, [...(groups.get(day) ?? []), item]);
  }
  return [...groups];
}
