import { expect, test } from 'vitest';

import { isPlannedFor, todayFirst } from './planned-dates';

const [MONDAY, LATER, FRIDAY] = ['2027-03-01T10:00:00Z', '2027-03-01T14:00:00Z', '2027-03-05T10:00:00Z'];

test('what is prepared follows its date to another time of day', () => {
  expect(isPlannedFor(MONDAY, LATER, [LATER, FRIDAY])).toBe(true);
});

test('it belongs to the nearer of two dates on one day, and to none if its date is cancelled', () => {
  expect([MONDAY, LATER].map((start) => isPlannedFor(MONDAY, start, [MONDAY, LATER]))).toEqual([true, false]);
  expect(isPlannedFor(MONDAY, FRIDAY, [FRIDAY])).toBe(false);
});

test("a call lists today's first, then what has no date, and then the other dates", () => {
  const all = [{ planned_for: FRIDAY }, {}, { planned_for: MONDAY }];
  expect([...all].sort((one, other) => todayFirst(one, other, Date.parse(LATER)))).toEqual([...all].reverse());
});
