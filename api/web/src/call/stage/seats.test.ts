import { participantsOf, type Member } from '@plenary/client';
import { expect, it } from 'vitest';

import { NO_SEATS, rankOfTile, seat, type Seats } from './seats';
import { tilesOf } from './tiles';

const CAMERA: Partial<Member> = { tracks: [{ source: 'camera' }] };
const hand = (place: number): Partial<Member> => ({ hand_raised_at: new Date(1e12 + place * 1000).toISOString() });

/** Seats 100 people on a page of 25, beside the local tile and the count. */
function seated(fieldsOf: (index: number) => Partial<Member> | false, before = NO_SEATS): Seats {
  const members = Array.from({ length: 100 }, (_, index) => ({
    id: `p${index}`,
    name: '',
    role: 'attendee',
    tracks: [],
    ...fieldsOf(index),
  }));
  return seat(before, tilesOf(participantsOf(members), undefined), rankOfTile, 25, 2);
}

it('seats a host who came last', () => {
  expect(seated((index) => index === 99 && { role: 'host', ...CAMERA }).keys).toEqual(['p99/camera', 'p0/camera']);
});

it('seats the first three hands before the cameras', () => {
  const { keys } = seated((index) => (index < 30 ? CAMERA : index >= 70 && hand(100 - index)));
  expect(keys).toHaveLength(23);
  expect(keys.filter((key) => parseInt(key.slice(1)) >= 30).sort()).toEqual(['p97/camera', 'p98/camera', 'p99/camera']);
});

it('gives a newcomer one seat, and moves nobody', () => {
  const before = seated((index) => index < 30 && CAMERA);
  const now = seated((index) => (index === 80 ? { role: 'presenter' } : index < 30 && CAMERA), before);
  expect(now.keys.filter((key, index) => key !== before.keys[index])).toEqual(['p80/camera']);
});

it('moves nobody when a camera goes off', () => {
  const before = seated((index) => index >= 95 && CAMERA);
  expect(seated((index) => index >= 96 && CAMERA, before)).toEqual(before);
});

it('grows immediately, and shrinks late', () => {
  let seats = NO_SEATS;
  const cells = [2, 3, 8, 7, 6, 3, 2].map((cameras) => (seats = seated((at) => at < cameras && CAMERA, seats)).cells);
  expect(cells).toEqual([4, 9, 16, 16, 9, 9, 4]);
});
