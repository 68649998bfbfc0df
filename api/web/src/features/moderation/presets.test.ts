import { expect, it } from 'vitest';

import { DENIED, deniedIn, kindOf, KINDS, withPermission } from './presets';

it.each(KINDS)('recognises a %s, also after a change that is not decisive', (kind) => {
  expect(kindOf(DENIED[kind])).toBe(kind);
  for (const isGranted of [true, false]) expect(kindOf(withPermission(DENIED[kind], 'chat', isGranted))).toBe(kind);
});

it('takes an omitted permission as granted', () => {
  expect(deniedIn({ chat: true, draw: false })).toEqual(['draw']);
  expect(deniedIn(undefined)).toEqual([]);
});
