import { participantsOf, type Participants } from '@plenary/client';
import { expect, it } from 'vitest';

import { text } from '../text';
import { MAX_PEOPLE, presenceChange } from './presence';

/** `name@room` is in a breakout room. */
const people = (...names: string[]): Participants =>
  participantsOf(
    names.map((entry) => {
      const [id = '', room] = entry.split('@');
      return { id, name: id, role: 'attendee', tracks: [], ...(room !== undefined && { breakout_room: room }) };
    }),
  );

function change(before: Participants, now: Participants): string[][] {
  const { joined, left } = presenceChange(before, now, 'me');
  return [joined, left].map((members) => members.map(({ id }) => id));
}

it('finds who has joined and who has left', () => {
  expect(change(people('me', 'ada'), people('me', 'bob', 'cleo'))).toEqual([['bob', 'cleo'], ['ada']]);
});

it('says nothing about those who were there first, or about other rooms', () => {
  expect(change(people(), people('ada', 'me'))).toEqual([[], []]);
  expect(change(people('me', 'ada', 'bob@1'), people('me', 'ada@1', 'cleo@1'))).toEqual([[], []]);
});

it('is quiet in a large meeting', () => {
  const others = Array.from({ length: MAX_PEOPLE - 1 }, (_, index) => `p${index}`);
  expect(change(people('me', ...others.slice(1)), people('me', ...others))).toEqual([['p0'], []]);
  expect(change(people('me', ...others), people('me', 'ada', ...others))).toEqual([[], []]);
});

it('names at most two people', () => {
  expect([['Ada'], ['Ada', 'Bob'], ['Ada', 'Bob', 'Cleo']].map(text.call.joined)).toEqual([
    'Ada joined.',
    'Ada and Bob joined.',
    'Ada and 2 others joined.',
  ]);
});
