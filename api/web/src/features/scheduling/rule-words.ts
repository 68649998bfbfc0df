// Describes any recurrence rule in words, such as "Weekly on Monday, until Jun 28, 2027".
import { formatted, locale } from '../../text/time';
import type { Frequency } from './en-portal';
import { schedulingText } from './en-portal';
import { dayOf, lastDate, partsOf, type Start, weekdayOf, WEEKDAYS } from './repeat';

const words = schedulingText.rules;

/** 1 January 2024 was a Monday. */
export function weekdayName(day: string, weekday: 'long' | 'short' = 'long'): string {
  return formatted(Date.UTC(2024, 0, 1 + WEEKDAYS.indexOf(day)), { weekday, timeZone: 'UTC' });
}

const monthName = (month: string): string =>
  formatted(Date.UTC(2024, Number(month) - 1), { month: 'long', timeZone: 'UTC' });

const list = (items: string[], type: Intl.ListFormatType = 'conjunction'): string =>
  new Intl.ListFormat(locale, { type }).format(items);

/** Such as "Monday" for `MO`, and "the last Friday" for `-1FR`. */
function weekday(day: string): string {
  const name = weekdayName(day.slice(-2));
  return day.length === 2 ? name : words.nth(Number(day.slice(0, -2)), name);
}

/** The days within each period, such as "Monday and Friday". Empty if the rule names none. */
function days({ BYDAY, BYMONTHDAY, BYSETPOS }: Partial<Record<string, string>>): string {
  const names = BYDAY?.split(',').map(weekday) ?? [];
  const isWorkWeek = BYDAY === WEEKDAYS.slice(0, 5).join(',');
  const anyOf = isWorkWeek ? words.weekday : list(names, 'disjunction');
  const ofMonth = list(BYMONTHDAY?.split(',').map((day) => words.monthDay(Number(day))) ?? []);
  if (ofMonth !== '') return anyOf === '' ? ofMonth : words.ifItIs(ofMonth, anyOf);
  if (BYSETPOS !== undefined) return list(BYSETPOS.split(',').map((place) => words.nth(Number(place), anyOf)));
  return isWorkWeek ? words.weekdays : list(names);
}

export function describeRule(rule: string, start: Start): string {
  const { FREQ = '', INTERVAL = '1', COUNT, UNTIL, BYMONTH, ...parts } = partsOf(rule);
  const hasDays = ['BYDAY', 'BYMONTHDAY', 'BYYEARDAY', 'BYWEEKNO'].some((name) => name in parts);
  const isAnniversary = FREQ === 'YEARLY' && !hasDays && BYMONTH === undefined;
  // A rule takes the days that it doesn't name from its start.
  if (!hasDays && FREQ === 'WEEKLY') parts['BYDAY'] = weekdayOf(start.date);
  if (!hasDays && (FREQ === 'MONTHLY' || FREQ === 'YEARLY')) parts['BYMONTHDAY'] = String(dayOf(start.date));
  // Parts without words are quoted. A position has words only if it counts nothing but weekdays.
  const rare = Object.keys(parts).filter((name) => !['BYDAY', 'BYMONTHDAY', 'BYSETPOS', 'WKST'].includes(name));
  const countsWeekdays = rare.length === 0 && !('BYMONTHDAY' in parts) && /^[A-Z,]+$/u.test(parts['BYDAY'] ?? '');
  if ('BYSETPOS' in parts && !countsWeekdays) rare.push('BYSETPOS');
  const on = isAnniversary
    ? formatted(start.date, { month: 'long', day: 'numeric', timeZone: 'UTC' })
    : days({ ...parts, ...(!countsWeekdays && { BYSETPOS: undefined }) });
  return words.sentence({
    frequency: FREQ as Frequency,
    interval: Number(INTERVAL),
    on,
    months: list(BYMONTH?.split(',').map(monthName) ?? []),
    rare: rare.map((name) => `${name}=${parts[name] ?? ''}`).join(';'),
    count: Number(COUNT ?? 0),
    until: UNTIL === undefined ? '' : formatted(lastDate(UNTIL, start), { dateStyle: 'medium', timeZone: 'UTC' }),
  });
}
