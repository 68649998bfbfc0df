import type { Invitee, PlannedMeeting } from '@plenary/client';
import { expect, it } from 'vitest';

import { zoneChoices } from '../../portal/zones';
import { changesOf, formOf, newcomers } from './form';
import { calendarLinks, invitationText } from './invitation';
import { rowsOf } from './occurrence-rows';

const RECURRENCE = { rrule: 'FREQ=DAILY;BYHOUR=9,14', timezone: 'Europe/Berlin', except: [], also: [], moved: [] };
const MEETING = {
  meeting_name: 'Q & A',
  meeting_description: '',
  meeting_location: '',
  meeting_start_time: '2090-03-20T08:00:30Z',
  meeting_end_time: '2090-03-20T08:45:00Z',
  created_at: '2027-01-01T00:00:00Z',
  recurrence: RECURRENCE,
  meeting_meta_data: { course: 7 },
  has_password: true,
  features: { recording_enabled: true },
  recording_config: { auto_record: false },
} as unknown as PlannedMeeting;
const ADA: Invitee = { id: 'u1', name: 'Ada', email: 'ada@x.org', role: 'attendee' };
const at = (time: string) => ({ id: time, start_time: time, end_time: null });
const storedIn = (timezone: unknown) =>
  ({ ...MEETING, recurrence: null, meeting_meta_data: { timezone } }) as unknown as PlannedMeeting;

it('saves only what the user has changed', () => {
  const before = formOf(MEETING, [ADA], 'Asia/Tokyo');
  expect(changesOf({ ...before, title: 'New' }, before)).toEqual({ meeting_name: 'New' });
  expect(changesOf({ ...before, people: [{ ...ADA, role: 'co_host' }], removesPassword: true }, before)).toEqual({
    co_hosts: ['u1'],
    meeting_password: null,
  });
  expect(changesOf({ ...before, start: { ...before.start, zone: 'UTC' } }, before)).toEqual({
    meeting_start_time: '2090-03-20T09:00:00.000Z',
    meeting_end_time: '2090-03-20T09:45:00.000Z',
    meeting_meta_data: { course: 7, timezone: 'UTC' },
    recurrence: { rrule: RECURRENCE.rrule, timezone: 'UTC' },
  });
});

it.each(['UTC', 'Asia/Kolkata', 'Asia/Calcutta'])('keeps and offers the stored time zone %s', (timezone) => {
  const { start } = formOf(storedIn(timezone), [], 'Asia/Tokyo');
  expect(start.zone).toBe(timezone);
  expect(zoneChoices(start.zone).map(({ id }) => id)).toContain(timezone);
});

it.each(['Mars/Olympus', '', 7, undefined])("uses the reader's time zone in place of %j", (timezone) => {
  const { start } = formOf(storedIn(timezone), [], 'Asia/Tokyo');
  expect(start).toEqual({ date: '2090-03-20', time: '17:00', zone: 'Asia/Tokyo' });
});

it('invites only new people', () => {
  const pasted = (email: string): Invitee => ({ id: email, name: '', email, role: 'attendee' });
  expect(newcomers([pasted('ADA@x.org'), pasted('bob@x.org'), { ...ADA, id: 'u2', email: null }], [ADA])).toEqual([
    { email: 'bob@x.org', name: '' },
    { user_id: 'u2' },
  ]);
});

it('puts a password into the invitation only if it is known', () => {
  const invitation = { meeting: MEETING, next: undefined, organizer: 'Ada', link: 'https://x.org/m/1' };
  expect(invitationText({ ...invitation, password: 'frog' })).toMatch(/Join: https:\/\/x.org\/m\/1\nPassword: frog$/u);
  expect(invitationText({ ...invitation, password: undefined })).toContain('This meeting has a password.');
});

it('says when a calendar link adds only the next occurrence', () => {
  const next = at('2090-03-20T08:00:00Z');
  const [google, outlook] = calendarLinks(MEETING, next, 'https://x.org/m/1');
  expect(Object.fromEntries(new URL(google?.url ?? '').searchParams)).toMatchObject({
    text: 'Q & A',
    dates: '20900320T080000Z/20900320T090000Z',
    recur: `RRULE:${RECURRENCE.rrule}`,
  });
  expect([google?.isPartial, outlook?.isPartial]).toEqual([false, true]);
  const withException = { ...MEETING, recurrence: { ...RECURRENCE, except: ['2090-03-21T08:00:00Z'] } };
  expect(calendarLinks(withException, next, '')[0]?.isPartial).toBe(true);
});

it('lists cancelled occurrences between the others, and marks moved ones', () => {
  const day = (number: number): string => `2090-03-0${number}T08:00:00Z`;
  const recurrence = {
    ...RECURRENCE,
    except: [1, 3, 4, 9].map(day),
    moved: [{ original_start_time: day(4), start_time: day(5) }],
  };
  const rows = rowsOf([2, 5].map(day).map(at), recurrence, true, Date.parse(day(2)));
  expect(rows).toMatchObject([{ id: day(2) }, { id: day(3), isCancelled: true }, { id: day(5), movedFrom: day(4) }]);
});

it('saves only the permissions that the user has changed', () => {
  const lecture = { ...MEETING, attendee_permissions: { unmute: false, chat: true }, max_participants: 500 };
  const before = formOf(lecture as PlannedMeeting, [], 'UTC');
  expect(before).toMatchObject({ denied: ['unmute'], limit: 500 });
  expect(changesOf({ ...before, denied: ['unmute', 'camera'] }, before)).toEqual({
    attendee_permissions: { camera: false },
  });
});
