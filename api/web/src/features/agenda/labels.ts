// The words that describe an entry.
import type { AgendaMeeting } from '@plenary/client';

import type { Day } from '../../portal/days';
import { addDays, localTime } from '../../portal/wall-clock';
import { formatted, type Instant, time, zone } from '../../text/time';
import { agendaText as words } from './en-portal';

export const today = (now: Instant): Day => localTime(now, zone()).day;

/** Formats a calendar day, whatever the reader's time zone. */
export const formattedDay = (day: Day, options: Intl.DateTimeFormatOptions): string =>
  formatted(day, { ...options, timeZone: 'UTC' });

/** Such as "Today" or "Monday, January 4". The year is only named if it is another one. */
export function dayName(day: Day, now: Instant, style: 'long' | 'short' = 'long'): string {
  const current = today(now);
  const near = [words.yesterday, words.today, words.tomorrow].find((_, index) => day === addDays(current, index - 1));
  const year = day.slice(0, 4) === current.slice(0, 4) ? undefined : 'numeric';
  return near ?? formattedDay(day, { weekday: style, year, month: style, day: 'numeric' });
}

/** Such as "Yesterday, 9:05 AM". */
export const dayAndTime = (at: Instant, now: Instant): string =>
  words.dayAndTime(dayName(today(at), now, 'short'), time(at));

/** Such as "9:00 – 9:45 AM". What both times end with is written once. */
export function clockRange(start: Instant, end: Instant): string {
  const [from, to] = [time(start), time(end)];
  const suffix = /\s\D+$/u.exec(to)?.[0] ?? '';
  return `${from.endsWith(suffix) ? from.slice(0, from.length - suffix.length) : from} – ${to}`;
}

export function hostOf({ is_host: isHost, creator_name: name }: AgendaMeeting): string | undefined {
  if (isHost) return words.hostedByYou;
  return name === null ? undefined : words.hostedBy(name);
}
