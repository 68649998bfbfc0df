import { expect, it } from 'vitest';

import { Liveness } from './liveness';

it('asks a quiet node for a sign of life, and gives up after a second without one', () => {
  const liveness = new Liveness(0);
  expect([250, 499].map((now) => liveness.check(now))).toEqual(['alive', 'alive']);
  expect([500, 750, 1000, 1250].map((now) => liveness.check(now))).toEqual(['ask', 'alive', 'silent', 'silent']);
  liveness.heard(1300);
  expect([1400, 1800].map((now) => liveness.check(now))).toEqual(['alive', 'ask']);
});

it('gives the node time to answer after the page has slept', () => {
  const liveness = new Liveness(0);
  expect([60_000, 60_100].map((now) => liveness.check(now))).toEqual(['ask', 'alive']);
  liveness.heard(60_200);
  expect(liveness.check(60_300)).toBe('alive');
});

it('does not suspect the path because the page was blocked', () => {
  const liveness = new Liveness(0);
  liveness.heard(5_000);
  expect([liveness.path(9_000), liveness.check(9_000)]).toEqual(['working', 'ask']);
  expect([9_100, 9_250, 9_500].map((now) => liveness.path(now))).toEqual(['working', 'suspect', 'silent']);
});
