import { expect, it } from 'vitest';

import { detailsOf, OPEN, ownPolicy, SCHOOL } from '../../testing/policies';
import { domainsIn, lossesOf, presetOf, shortensRetention, withRight } from './draft';
import { permits, VALUES } from './settings';

const keeping = (days: number | null) => ({ ...OPEN, retention: { ...OPEN.retention, recording_days: days } });

it('grants and withdraws the right to host together with those that need it', () => {
  expect(withRight(['record'], 'personal_room', true)).toEqual(['host', 'personal_room', 'record']);
  expect(withRight(['host', 'create_meetings', 'record'], 'host', false)).toEqual(['record']);
  expect(withRight(['host', 'create_meetings'], 'create_meetings', false)).toEqual(['host']);
});

it('recognises a preset in any order, and with any domains and retention', () => {
  const { presets } = detailsOf(OPEN);
  const own = { ...SCHOOL, roles: [...SCHOOL.roles].reverse(), domains: ['x.org'], retention: keeping(7).retention };
  expect(presetOf(own, presets)).toBe('school');
  expect(presetOf({ ...own, guests: ['host', 'admit_callers'] }, presets)).toBeUndefined();
});

it.each([
  [null, 30, true],
  [30, 7, true],
  [7, 30, false],
  [30, null, false],
  [null, null, false],
])('a change of retention from %s to %s days is shorter: %s', (before, after, isShorter) => {
  expect(shortensRetention(keeping(after), keeping(before))).toBe(isShorter);
});

it('finds who loses rights that existing meetings depend on', () => {
  const teachers = { role: 'teacher', users: 9 };
  const all = ['host', 'admit_guests', 'record', 'share_publicly', 'stream'];
  expect(lossesOf(SCHOOL, OPEN, [teachers])).toEqual([
    { who: teachers, rights: ['admit_guests', 'share_publicly', 'stream'] },
    { who: 'others', rights: all },
    { who: 'guests', rights: all },
  ]);
  expect(lossesOf(OPEN, SCHOOL, [teachers])).toEqual([]);
});

it('reads domains as people type them', () => {
  expect(domainsIn(' @School.org, ada@staff.school.org;school.org ')).toEqual(['school.org', 'staff.school.org']);
  expect(domainsIn('')).toEqual([]);
});

it('leaves hosts a locked default and the stricter values', () => {
  const policy = ownPolicy({ meeting_defaults: { ...OPEN.meeting_defaults, recording_access: 'play' } });
  const left = () => VALUES.recording_access.filter((value) => permits(policy, 'recording_access', value));
  expect(left()).toEqual(VALUES.recording_access);
  policy.locked = ['recording_access'];
  expect(left()).toEqual(['play', 'hosts']);
});
