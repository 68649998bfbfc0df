import { type OwnPolicy, Scheduling } from '@plenary/client';
import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { click, fill, textsOf, user, valueOf } from '../../testing/page';
import { OPEN, ownPolicy } from '../../testing/policies';
import { server, signedIn } from '../../testing/server';
import { DENIED, deniedIn } from '../moderation/presets';
import { withDenied } from '../policies/draft';
import { type Form, newForm } from './form';
import KindFields from './KindFields.svelte';
import MeetingForm from './MeetingForm.svelte';

const input = (testid: string) => screen.getByTestId<HTMLInputElement>(testid);

async function open(policy: Partial<OwnPolicy> = {}, clusterVersion = 6): Promise<void> {
  const { api, me } = signedIn({ policy: ownPolicy(policy), cluster_version: clusterVersion });
  server.respond('POST /api/meeting', { id: 'meeting_1' });
  render(MeetingForm, { scheduling: new Scheduling(api), me });
  await fill({ 'schedule-title': 'Algebra' });
}

async function save() {
  await click('schedule-save');
  const plan = (await server.received('POST /api/meeting')) as Record<string, never>;
  const { attendee_permissions: permissions, max_participants: limit, waiting_room_enabled: hasWaitingRoom } = plan;
  return { denied: deniedIn(permissions), limit, hasWaitingRoom };
}

it('schedules a lecture with one permission changed', async () => {
  await open();
  expect([input('kind-meeting').checked, await valueOf('schedule-limit')]).toEqual([true, '100']);
  await click('kind-lecture', 'permit-draw');
  expect(input('kind-lecture').checked).toBe(true);
  expect(await save()).toEqual({
    denied: ['unmute', 'share_screen', 'share_files', 'rename', 'join_unmuted'],
    limit: 1000,
    hasWaitingRoom: true,
  });
});

it('schedules a webinar without a waiting room or encryption', async () => {
  await open();
  await click('kind-webinar');
  expect(textsOf('schedule-encryption')).toEqual([]);
  const plan = await save();
  expect(plan).toMatchObject({ limit: 10_000, hasWaitingRoom: false });
  expect(plan.denied).toEqual(expect.arrayContaining(['see_attendees', 'unmute', 'camera']));
});

it('keeps a typed limit, and restores the waiting room after a look at the webinar', async () => {
  await open();
  await fill({ 'schedule-limit': '30' });
  await click('kind-webinar', 'kind-meeting');
  expect(await save()).toEqual({ denied: [], limit: 30, hasWaitingRoom: true });
});

it('turns the waiting room on when a saved webinar becomes a meeting', async () => {
  const form: Form = {
    ...newForm(new Date(), 'UTC'),
    denied: [...DENIED.webinar],
    waitingRoom: 'off',
    allowsGuests: true,
  };
  render(KindFields, { form, policy: undefined });
  await click('kind-meeting');
  expect(form.waitingRoom).toBe('uninvited');
});

it('fits the limit to the encryption, and offers no webinar with it', async () => {
  await open();
  await click('kind-lecture', 'schedule-encryption');
  expect([await valueOf('schedule-limit'), input('kind-webinar').disabled]).toEqual(['200', true]);
  expect(textsOf('permit-see_attendees')).toEqual([]);
  await click('schedule-encryption');
  expect([await valueOf('schedule-limit'), input('kind-webinar').disabled]).toEqual(['1000', false]);
});

it("keeps the policy's defaults in every kind, and stays within its locks", async () => {
  await open({
    meeting_defaults: { ...withDenied(OPEN.meeting_defaults, ['unmute', 'react', 'rename']), max_participants: 300 },
    locked: ['attendee_permissions.rename', 'max_participants'],
  });
  expect(input('kind-lecture').checked).toBe(true);
  await click('kind-webinar');
  expect([await valueOf('schedule-limit'), input('schedule-limit').max]).toEqual(['300', '300']);
  await click('kind-meeting', 'permit-rename');
  expect(await save()).toMatchObject({ denied: ['react', 'rename'], limit: 300 });
});

it('offers no kind that a lock rules out', async () => {
  await open({
    meeting_defaults: withDenied(OPEN.meeting_defaults, ['unmute']),
    locked: ['attendee_permissions.unmute'],
  });
  expect(['meeting', 'lecture', 'webinar'].map((kind) => input(`kind-${kind}`).disabled)).toEqual([true, false, false]);
});

it.each([
  [6, true],
  [5, false],
])('gives a webinar a backstage only if the cluster has one: version %i', async (version, backstage) => {
  await open({}, version);
  await click('kind-webinar');
  expect(textsOf('webinar-fields')).toHaveLength(Number(backstage));
  await click('schedule-save');
  expect(await server.received('POST /api/meeting')).toMatchObject({ webinar: { backstage } });
});

it('keeps a registration, and shows it, when the kind changes', async () => {
  await open();
  await click('kind-webinar');
  await user.selectOptions(screen.getByTestId('registration-mode'), 'approval');
  await click('kind-lecture');
  expect(await valueOf('registration-mode')).toBe('approval');
});
