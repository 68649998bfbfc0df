// Converts between instants and what the clocks in a time zone show.
import type { Instant } from '../text/time';

/** The values of a date field and a time field, such as `2027-03-28` and `09:30`. */
export interface WallClock {
  date: string;
  time: string;
}

const DAY_MS = 24 * 3600 * 1000;

/** Formatters by time zone. Creating one is slow. */
const formatters = new Map<string, Intl.DateTimeFormat>();

export function wallClock(at: Instant, zone: string): WallClock {
  const two = '2-digit';
  const options = { year: 'numeric', month: two, day: two, hour: two, minute: two, hourCycle: 'h23' } as const;
  const formatter = formatters.get(zone) ?? new Intl.DateTimeFormat('en', { ...options, timeZone: zone });
  formatters.set(zone, formatter);
  const parts = formatter.formatToParts(new Date(at));
  const part = (name: string): string => parts.find(({ type }) => type === name)?.value ?? '';
  const date = `${part('year').padStart(4, '0')}-${part('month')}-${part('day')}`;
  return { date, time: `${part('hour')}:${part('minute')}` };
}

/** The day of an instant in a time zone, and the minutes since midnight that a clock shows there. */
export function localTime(at: Instant, zone: string): { day: string; minutes: number } {
  const { date, time } = wallClock(at, zone);
  return { day: date, minutes: Number(time.slice(0, 2)) * 60 + Number(time.slice(3)) };
}

const asUtc = ({ date, time }: WallClock): number => Date.parse(`${date}T${time}Z`);

/** Whether both fields are filled in. */
export function isComplete(clock: WallClock): boolean {
  return /^\d{4}-/u.test(clock.date) && !Number.isNaN(asUtc(clock));
}

/**
 * The instant at which the clocks show this time. As on the server (RFC 5545 §3.3.5), a time that occurs twice means
 * the first, and a time that the clocks skip is read with the UTC offset from before the change.
 */
export function instantOf(clock: WallClock, zone: string): Date {
  const shown = asUtc(clock);
  const withOffsetAt = (at: number): number => shown - (asUtc(wallClock(at, zone)) - at);
  const [before, after] = [withOffsetAt(shown - DAY_MS), withOffsetAt(shown + DAY_MS)];
  return new Date([before, after].find((at) => asUtc(wallClock(at, zone)) === shown) ?? before);
}

/** The RFC 3339 time at which a day begins. */
export function startOfDay(date: string, zone: string): string {
  return instantOf({ date, time: '00:00' }, zone).toISOString();
}

/** The number of days from `first` to `last`, including both. */
export function countDays(first: string, last: string): number {
  return (Date.parse(last) - Date.parse(first)) / DAY_MS + 1;
}

export function addDays(date: string, days: number): string {
  return new Date(Date.parse(date) + days * DAY_MS).toISOString().slice(0, 10);
}
