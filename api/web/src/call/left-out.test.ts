import type { Member } from '@plenary/client';
import { expect, it } from 'vitest';

import { missingFrom } from './left-out';

const ada: Member = { id: 'ada', name: 'Ada', role: 'attendee', tracks: [] };
const NOBODY = { agreed: [], declined: [] };

it('says what someone is missing from', () => {
  expect(missingFrom(ada, undefined, undefined)).toBeUndefined();
  expect(missingFrom(ada, NOBODY, ['ada'])).toBe('recording');
  expect(missingFrom(ada, { ...NOBODY, agreed: ['ada'] }, [])).toBe('stream');
  expect(missingFrom(ada, { ...NOBODY, declined: ['ada'] }, [])).toBe('both');
  expect(missingFrom({ ...ada, breakout_room: 'one' }, undefined, [])).toBeUndefined();
});

it('trusts a truncated list only about those whom it names', () => {
  const thousand = Array.from({ length: 1000 }, (_, index) => `p${index}`);
  expect(missingFrom(ada, { ...NOBODY, more: true }, thousand)).toBeUndefined();
  expect(missingFrom(ada, { ...NOBODY, declined: ['ada'], more: true }, thousand)).toBe('recording');
});
