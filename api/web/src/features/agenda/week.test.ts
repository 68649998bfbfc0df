import { expect, test } from 'vitest';

import { byDay, isDay, startOfWeek } from '../../portal/days';
import { addDays, localTime } from '../../portal/wall-clock';
import { blocksOf, hoursOf } from './week';

const at = (clock: string): string => `2027-01-04T${clock}:00Z`;
const meeting = (start: string, end?: string): { start_time: string; end_time: string | null } => ({
  start_time: at(start),
  end_time: end === undefined ? null : at(end),
});

test('days are those of the time zone', () => {
  expect(localTime(at('23:00'), 'Europe/Berlin')).toEqual({ day: '2027-01-05', minutes: 0 });
  expect(localTime(at('03:10'), 'America/St_Johns')).toEqual({ day: '2027-01-03', minutes: 23 * 60 + 40 });
  expect(byDay(['09:00', '22:00', '23:30'], at, 'Europe/Berlin')).toEqual([
    ['2027-01-04', ['09:00', '22:00']],
    ['2027-01-05', ['23:30']],
  ]);
});

test('a week begins on the weekday of the region', () => {
  expect([1, 6, 7].map((first) => startOfWeek('2027-01-03', first))).toEqual([
    '2026-12-28',
    '2027-01-02',
    '2027-01-03',
  ]);
  expect(addDays('2027-03-25', 7)).toBe('2027-04-01');
  expect(['2027-01-03', '2027-13-01', 'soon'].map(isDay)).toEqual([true, false, false]);
});

test('only meetings that overlap share the width of a day', () => {
  const day = [meeting('09:00', '11:00'), meeting('09:30', '10:00'), meeting('10:00'), meeting('11:00', '11:05')];
  expect(blocksOf(day, 'UTC').map(({ from, to, lane, lanes }) => [from / 60, to / 60, lane, lanes])).toEqual([
    [9, 11, 0, 2],
    [9.5, 10, 1, 2],
    [10, 11, 1, 2],
    [11, 11.5, 0, 1],
  ]);
});

test('the grid grows for early and late meetings, and ends at midnight', () => {
  expect(hoursOf([])).toHaveLength(10);
  const hours = hoursOf(blocksOf([meeting('06:45'), meeting('23:50')], 'UTC'));
  expect([hours.at(0), hours.at(-1)]).toEqual([6, 23]);
});
