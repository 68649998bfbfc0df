import { expect, it } from 'vitest';

import { hasRight } from './rights';

it('lets a guest stream only if a policy says so', () => {
  const guest = { unverified: true };
  expect(hasRight(undefined, 'stream', guest)).toBe(false);
  expect(hasRight({ rights: ['stream'] }, 'stream', guest)).toBe(true);
  expect(hasRight(undefined, 'record', guest)).toBe(true);
  expect(hasRight(undefined, 'stream', {})).toBe(true);
});
