import { Scheduling } from '@plenary/client';
import { render, screen, waitFor } from '@testing-library/svelte/pure';
import { beforeEach, expect, it } from 'vitest';

import { click, fill, hasFocus, shows } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import MeetingForm from './MeetingForm.svelte';

const BOB = { email: 'bob@example.org', name: 'Bob' };
const INVITE = 'POST /api/meeting/meeting_1/participants';

const opensDetails = () => waitFor(() => expect(location.replace).toHaveBeenCalledWith('/m/meeting_1/details'));

async function addBob(invalid: string[] = []) {
  server.respond('POST /api/addresses', { people: [BOB], invalid });
  await fill({ 'invitee-input': [BOB.email, ...invalid].join() });
  await server.received('POST /api/addresses');
  await shows('invitee', 'Bob');
}

beforeEach(() => {
  const { api, me } = signedIn();
  server.respond('POST /api/meeting', { id: 'meeting_1' });
  render(MeetingForm, { scheduling: new Scheduling(api), me });
});

it('schedules a series with the chosen options, and invites its people', async () => {
  await fill({
    'schedule-title': ' Algebra ',
    'schedule-description': 'Chapter 3',
    'schedule-location': 'Room 12',
    'schedule-date': '2030-01-07',
    'schedule-time': '09:30',
    'schedule-duration': '45',
    'schedule-zone': 'Asia/Tokyo',
    'schedule-repeat': 'weekly',
    'schedule-who': 'false',
    'schedule-waiting-room': 'everyone',
    'schedule-password': 'sesame',
    'schedule-recording': 'automatic',
  });
  await addBob();
  await click('co-host', 'feature-chat_enabled', 'schedule-save');
  expect(await server.received('POST /api/meeting')).toMatchObject({
    meeting_name: 'Algebra',
    meeting_description: 'Chapter 3',
    meeting_location: 'Room 12',
    meeting_start_time: '2030-01-07T00:30:00.000Z',
    meeting_end_time: '2030-01-07T01:15:00.000Z',
    recurrence: { rrule: 'FREQ=WEEKLY;BYDAY=MO', timezone: 'Asia/Tokyo' },
    guests_allowed: false,
    waiting_room_enabled: true,
    require_host_approval: true,
    meeting_password: 'sesame',
    e2ee: false,
    features: { chat_enabled: false, video_enabled: true, recording_enabled: true },
    recording_config: { auto_record: true },
    participants: [BOB.email],
    co_hosts: [BOB.email],
  });
  expect(await server.received(INVITE)).toEqual({ participants: [BOB], send_invitation: true });
  await opensDetails();
});

it('saves nothing without a title, or with an invalid address', async () => {
  await click('schedule-save');
  server.checkNothingElse();
  await fill({ 'schedule-title': 'Algebra' });
  await addBob(['cleo@']);
  await click('schedule-save');
  await screen.findByTestId('schedule-error');
  await shows('invalid-addresses', 'cleo@');
  await hasFocus('invitee-input');
});

it('creates no second meeting when the user saves again after the invitations failed', async () => {
  server.refuse(INVITE, 429, { code: 'RATE_LIMIT_EXCEEDED' });
  await fill({ 'schedule-title': 'Algebra' });
  await addBob();
  await click('schedule-save');
  await server.received('POST /api/meeting');
  await server.received(INVITE);
  await screen.findByTestId('schedule-error');

  server.respond(INVITE, {});
  await fill({ 'schedule-title': 'Geometry' });
  await click('schedule-save');
  expect(await server.received('PATCH /api/meeting/meeting_1')).toEqual({ meeting_name: 'Geometry' });
  await server.received(INVITE);
  await opensDetails();
});
