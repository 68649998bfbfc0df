import { expect, test } from 'vitest';

import { isPlannedFor, plannedTimeOf } from './dates';

const [MONDAY, LATER, FRIDAY] = ['2027-03-01T10:00:00Z', '2027-03-01T14:00:00Z', '2027-03-05T10:00:00Z'];

test('what is prepared follows its date to another time of day, and to another day', () => {
  const moved = [{ original_start_time: MONDAY, start_time: FRIDAY }];
  expect(isPlannedFor(MONDAY, LATER, [LATER, FRIDAY], [])).toBe(true);
  expect(isPlannedFor(MONDAY, FRIDAY, [FRIDAY], moved)).toBe(true);
  expect(plannedTimeOf(FRIDAY, moved)).toBe(MONDAY);
});

test('it belongs to the nearer of two dates on one day, and to none if its date is cancelled', () => {
  expect([MONDAY, LATER].map((start) => isPlannedFor(MONDAY, start, [MONDAY, LATER], []))).toEqual([true, false]);
  expect(isPlannedFor(MONDAY, FRIDAY, [FRIDAY], [])).toBe(false);
});
