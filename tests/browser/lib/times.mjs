// Durations depend on the load of the machine, so by default tests only report them. On an idle machine, `scripts/test
// --times browser` also checks the limits.
import assert from 'node:assert/strict';

export const CHECK_LIMITS = process.env.TIMES === 'held';

/** Reports a duration in milliseconds, and checks it against the limit if that is enabled. */
export function reportDuration(t, what, ms, limit) {
  t.diagnostic(`${what}: ${Math.round(ms)} ms (limit ${limit} ms)`);
  assertIfIdle(ms <= limit, `${what}: ${ms} ms, limit ${limit} ms`);
}

/** Asserts a limit on a duration, if that is enabled. */
export function assertIfIdle(condition, message) {
  if (CHECK_LIMITS) assert.ok(condition, message);
}
