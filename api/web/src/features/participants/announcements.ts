// Finds the changes to announce to screen readers. Pure.
import type { Member } from '@plenary/client';

/** An announcement lists at most this many people. */
export const MAX_NAMES = 3;

/** The members of `now` that are not in `before`. */
export function addedMembers(before: readonly Member[], now: readonly Member[]): Member[] {
  const known = new Set(before.map(({ id }) => id));
  return now.filter(({ id }) => !known.has(id));
}
