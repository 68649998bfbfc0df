// Dates and times in the reader's language and time zone.
import { loadPrefs } from '../storage/prefs';
import { language } from '.';
import { localeOf } from './locale';

/** A `Date`, an RFC 3339 time, or milliseconds since 1970. */
export type Instant = Date | string | number;

/** The time zone that the user chose for their account, else the browser's. */
export function zone(): string {
  return loadPrefs().timeZone || new Intl.DateTimeFormat().resolvedOptions().timeZone;
}

/** The zone itself, or an empty string if this browser doesn't know it. */
export function knownZone(timeZone: string): string {
  try {
    new Intl.DateTimeFormat('en', { timeZone }).format();
    return timeZone;
  } catch {
    return '';
  }
}

/** The browser's regional variant of the page's language, such as `en-GB`, which decides the order of day and month. */
export const locale = localeOf(language);

const DAY = { weekday: 'short', year: 'numeric', month: 'short', day: 'numeric' } as const;
const CLOCK = { hour: 'numeric', minute: '2-digit' } as const;

/** Creating a formatter is slow, and a list needs the same one for each row. */
const formatters = new Map<string, Intl.DateTimeFormat>();

function formatter(options: Intl.DateTimeFormatOptions): Intl.DateTimeFormat {
  const key = JSON.stringify(options) + loadPrefs().timeZone;
  const found = formatters.get(key) ?? new Intl.DateTimeFormat(locale, { timeZone: zone(), ...options });
  formatters.set(key, found);
  return found;
}

/** Formats a time with any of `Intl`'s options. */
export function formatted(at: Instant, options: Intl.DateTimeFormatOptions): string {
  return formatter(options).format(new Date(at));
}

/** Such as "Mon, Jan 4, 2027". */
export const date = (at: Instant): string => formatted(at, DAY);

/** Such as "9:05 AM". */
export const time = (at: Instant): string => formatted(at, CLOCK);

/** Such as "Mon, Jan 4, 2027, 9:05 AM". */
export const dateTime = (at: Instant): string => formatted(at, { ...DAY, ...CLOCK });

/** Such as "Jan 4, 2027, 9:05 AM". */
export const shortDateTime = (at: Instant): string => formatted(at, { dateStyle: 'medium', timeStyle: 'short' });

/** Such as "Mon, Jan 4, 2027, 9:05 – 9:50 AM". Without an end, it is the start alone. */
export function range(start: Instant, end: Instant | null | undefined): string {
  if (end === null || end === undefined) return dateTime(start);
  return formatter({ ...DAY, ...CLOCK }).formatRange(new Date(start), new Date(end));
}

/** Such as "1 hr 5 min". Seconds are shown only below a minute. */
export function duration(seconds: number): string {
  const amount = (value: number, unit: string): string =>
    value.toLocaleString(locale, { style: 'unit', unit, unitDisplay: 'short' });
  if (seconds < 59.5) return amount(Math.round(seconds), 'second');
  const all = Math.round(seconds / 60);
  const [hours, minutes] = [Math.floor(all / 60), all % 60];
  return [hours > 0 && amount(hours, 'hour'), minutes > 0 && amount(minutes, 'minute')].filter(Boolean).join(' ');
}
