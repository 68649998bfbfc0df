import type { CurrentUser, Policy } from '@plenary/client';
import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { click, clickRole, fill, hasFocus, isGone, press, shows, showsAlert, textsOf, user } from '../../testing/page';
import { detailsOf, OPEN, ownPolicy, SCHOOL } from '../../testing/policies';
import { server, signedIn } from '../../testing/server';
import { withDenials } from './draft';
import Policies from './Policies.svelte';
import PresetPrompt from './PresetPrompt.svelte';

const SAVE = 'PUT /api/policy';
const PREVIEW = 'GET /api/retention/preview';

const isChecked = (testid: string) => screen.getByTestId<HTMLInputElement>(testid).checked;

async function open(policy: Policy, saved = policy, me: Partial<CurrentUser> = {}): Promise<void> {
  server.respond('GET /api/policy', detailsOf(policy), { etag: '"1"' });
  server.respond(SAVE, detailsOf(saved), { etag: '"2"' });
  render(Policies, { session: signedIn(me) });
  await screen.findByTestId('policy-form');
}

it('fills the page from a suggested preset, and keeps domains and retention', async () => {
  const own = { domains: ['x.org'], retention: { ...OPEN.retention, meeting_days: 90 } };
  history.replaceState(null, '', '/admin/policies?preset=school');
  await open({ ...OPEN, ...own }, { ...SCHOOL, ...own });
  expect([isChecked('preset-school'), location.search]).toEqual([true, '']);
  await shows('rights-student', '412 users');
  await shows('rights-others', 'Parent');
  await shows('policy-status', 'Not saved yet.');
  await click('save-policy');
  await shows('review-dialog', 'Parent (3 users)');
  await click('confirm-policy');
  expect(await server.received(SAVE)).toEqual(withDenials({ ...SCHOOL, ...own }));
  await shows('policy-status', 'Saved.');
});

it('saves changed rights, defaults, locks and switches', async () => {
  await open(SCHOOL);
  await press('new-role', 'Admin{Enter}');
  await showsAlert('Administrators have every right');
  await fill({ 'new-role': ' Parent ' });
  await click('add-role', 'right-parent-personal_room', 'right-guests-host', 'lock-guests_allowed');
  await clickRole('button', 'Remove the role Student');
  await hasFocus('new-role');
  await fill({ 'policy-domains': '@X.org', 'default-guests_allowed': 'false', 'policy-idle': '30' });
  await click('policy-engagement', 'save-policy');
  expect(await server.received(SAVE)).toEqual(
    withDenials({
      ...SCHOOL,
      roles: [...SCHOOL.roles.slice(1), { role: 'parent', rights: ['host', 'personal_room', 'admit_callers'] }],
      guests: ['host', 'admit_callers'],
      domains: ['x.org'],
      meeting_defaults: { ...SCHOOL.meeting_defaults, guests_allowed: false },
      locked: ['guests_allowed', 'private_chat'],
      engagement_scores: true,
      idle_minutes: 30,
    }),
  );
});

it('denies callers by name, and sets their default', async () => {
  const stored = withDenials(OPEN);
  await open(stored, stored, { has_telephone: true });
  expect(isChecked('right-others-admit_callers')).toBe(true);
  await fill({ 'default-telephone_enabled': 'true' });
  await click('right-guests-admit_callers', 'save-policy', 'confirm-policy');
  expect(await server.received(SAVE)).toEqual({
    ...stored,
    denied_rights: { other_roles: [], guests: ['admit_callers'] },
    meeting_defaults: { ...OPEN.meeting_defaults, telephone_enabled: true },
  });
});

it('hides and keeps the rules for callers if the server has no number', async () => {
  const meeting_defaults = { ...OPEN.meeting_defaults, telephone_enabled: true };
  const stored = withDenials({ ...OPEN, guests: ['host', 'search_users'], meeting_defaults });
  await open(stored);
  expect(['right-guests-admit_callers', 'default-telephone_enabled'].flatMap((id) => textsOf(id))).toEqual([]);
  await click('save-policy');
  expect(await server.received(SAVE)).toEqual(stored);
});

it('shows the rights that a policy does not deny, and denies one by name', async () => {
  await open({ ...SCHOOL, lists_account_rights: false, denied_rights: { other_roles: ['erase_self'], guests: [] } });
  expect(['student-erase_self', 'others-erase_self'].map((name) => isChecked(`right-${name}`))).toEqual([true, false]);
  expect(textsOf('policy-status')).toEqual(['']);
  await click('right-student-search_users', 'save-policy');
  expect(await server.received(SAVE)).toMatchObject({
    roles: [{ rights: ['erase_self', 'rename_self'], denied_rights: ['search_users'] }, { denied_rights: [] }],
    denied_rights: { other_roles: ['erase_self'], guests: [] },
  });
});

it('shows what a shorter retention deletes before it saves anything', async () => {
  const meetings = [{ id: 'meeting_1', meeting_name: 'Algebra', over_since: '2020-01-01T00:00:00Z' }];
  const totals = { total_meetings: 1, total_participants: 2, total_messages: 3 };
  server.respond(PREVIEW, { days: 30, meetings, recordings: [], ...totals });
  await open(OPEN);
  await fill({ 'policy-meeting_days': '30' });
  await click('save-policy');
  await shows('review-dialog', 'Algebra');
  expect(server.queries.get(PREVIEW)).toEqual({ days: '30' });
  await clickRole('button', 'Go back');
  server.checkNothingElse();
  await click('save-policy', 'confirm-policy');
  expect(await server.received(SAVE)).toMatchObject({ retention: { meeting_days: 30 }, confirm_deletion: true });
  await isGone('review-dialog');
});

it("keeps the changes and shows the server's cause if it refuses them", async () => {
  await open(SCHOOL);
  server.refuse(SAVE, 400, { code: 'VALIDATION_FAILED', message: '`domains` must be domain names' });
  await click('preset-confidential', 'save-policy');
  await server.received(SAVE);
  await showsAlert('domains must be domain names');
  expect(isChecked('preset-confidential')).toBe(true);
});

it("doesn't overwrite what another administrator has saved meanwhile", async () => {
  await open(OPEN);
  await click('policy-engagement', 'save-policy');
  await server.received(SAVE);
  expect(server.headers.get(SAVE)?.get('if-match')).toBe('"1"');
  await shows('policy-status', 'Saved.');
  server.refuse(SAVE, 412, { code: 'PRECONDITION_FAILED' });
  await click('policy-engagement', 'save-policy');
  await server.received(SAVE);
  expect(server.headers.get(SAVE)?.get('if-match')).toBe('"2"');
  await showsAlert('Someone has just changed this. Reload the page');
});

it('asks only administrators without a policy for a preset, until they postpone it', async () => {
  for (const changes of [{ user_type: 'teacher' }, { policy: ownPolicy() }])
    render(PresetPrompt, { me: signedIn(changes).me });
  expect(textsOf('preset-prompt')).toEqual([]);
  render(PresetPrompt, { me: signedIn().me });
  expect(screen.getByTestId('suggest-school').getAttribute('href')).toBe('/admin/policies?preset=school');
  await click('postpone-preset');
  render(PresetPrompt, { me: signedIn().me });
  expect(textsOf('preset-prompt')).toEqual([]);
});

it('saves attendee permissions and the limit, with their locks', async () => {
  await open(SCHOOL);
  await click('default-permit-rename', 'lock-attendee_permissions.rename', 'default-permit-join_unmuted');
  await fill({ 'default-max_participants': '300' });
  await click('lock-max_participants', 'lock-guests_allowed', 'save-policy');
  expect(await server.received(SAVE)).toMatchObject({
    meeting_defaults: {
      attendee_permissions: { chat: true, rename: false, join_unmuted: false },
      max_participants: 300,
    },
    locked: ['guests_allowed', 'private_chat', 'max_participants', 'attendee_permissions.rename'],
  });
});

it('recognises the preset again when changes of permissions and limit are undone', async () => {
  await open(SCHOOL);
  await click('default-permit-camera');
  await fill({ 'default-max_participants': '300' });
  expect(isChecked('preset-school')).toBe(false);
  await click('default-permit-camera');
  await user.clear(screen.getByTestId('default-max_participants'));
  expect(isChecked('preset-school')).toBe(true);
});

it('lists applications after the roles of people', async () => {
  await open({ ...SCHOOL, roles: [{ role: 'application', rights: [] }, ...SCHOOL.roles] });
  const rows = screen.getAllByTestId(/^rights-/u).map(({ dataset }) => dataset['testid']);
  expect(rows.slice(0, 3)).toEqual(['rights-student', 'rights-teacher', 'rights-application']);
});
