// When a meeting starts, in the reader's words.
import { locale, range, zone } from '../../text/time';

/** Such as "Mon, Jan 4, 2027, 9:00 – 9:50 AM (GMT+1)". The zone is named, because a traveller's clock may differ. */
export function plannedTime(start: string, end: string | undefined): string {
  const parts = new Intl.DateTimeFormat(locale, { timeZone: zone(), timeZoneName: 'short' }).formatToParts(
    new Date(start),
  );
  return `${range(start, end)} (${parts.find(({ type }) => type === 'timeZoneName')?.value ?? zone()})`;
}

/** Such as "in 5 minutes". `undefined` once the time has come. `now` is in milliseconds since 1970. */
export function timeUntil(start: string, now: number): string | undefined {
  const minutes = Math.ceil((Date.parse(start) - now) / 60_000);
  if (minutes <= 0) return undefined;
  const relative = new Intl.RelativeTimeFormat(locale);
  if (minutes < 120) return relative.format(minutes, 'minute');
  const hours = Math.round(minutes / 60);
  return hours < 48 ? relative.format(hours, 'hour') : relative.format(Math.round(hours / 24), 'day');
}
