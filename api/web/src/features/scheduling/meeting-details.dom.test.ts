import { Scheduling } from '@plenary/client';
import { expect, it, vi } from 'vitest';

import { server, signedIn } from '../../testing/server';
import { Details } from './meeting-details.svelte';

const MEETING = '/api/meeting/meeting_1';

it.each([
  ['is under way or late', null, '2030-01-07T08:30:00.000Z'],
  ['was last held a week ago', '2029-12-31T10:00:00Z', '2030-01-07T08:30:00.000Z'],
  ['has ended early', '2030-01-07T09:20:00Z', '2030-01-07T09:20:00.000Z'],
])('looks for the next occurrence of a class that %s', async (_, ended_at, from) => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2030-01-07T09:30:00Z') });
  server.respond(`GET ${MEETING}`, {
    id: 'meeting_1',
    status: 'scheduled',
    meeting_start_time: '2029-12-31T09:00:00Z',
    meeting_end_time: '2029-12-31T10:00:00Z',
    recurrence: { rrule: 'FREQ=WEEKLY' },
    ended_at,
  });
  server.respond(`GET ${MEETING}/invitees`, {});
  server.respond(`GET ${MEETING}/occurrences`, { occurrences: [] });
  await Details.open(new Scheduling(signedIn().api), 'meeting_1');
  expect(server.queries.get(`GET ${MEETING}/occurrences`)?.['from']).toBe(from);
});
