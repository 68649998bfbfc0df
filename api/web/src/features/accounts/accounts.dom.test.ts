import { Invitations, type TenantUser } from '@plenary/client';
import { render, screen } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { click, clickRole, fill, isGone, shows, textsOf } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import InvitationsPage from './Invitations.svelte';
import InviteDialog from './InviteDialog.svelte';
import UserActions from './UserActions.svelte';
import Users from './Users.svelte';

function renderActionsForBob(details: Partial<TenantUser> = {}) {
  const bob = { user_id: 'bob', user_type: null, sign_in: 'password', ...details } as TenantUser;
  render(UserActions, { session: signedIn(), user: bob, name: 'Bob', types: [], ondone: vi.fn(), onerror: vi.fn() });
}

it('invites a user with a role, and shows the link', async () => {
  const link = 'https://meet.example.org/invite/#secret';
  server.respond('POST /api/auth/invitations', { link, is_mailed: true, expires_at: '2030-01-01T00:00:00Z' });
  render(InviteDialog, {
    invitations: new Invitations(signedIn().api),
    types: ['teacher'],
    oninvited: vi.fn(),
    onclose: vi.fn(),
  });
  await fill({ 'invite-email': 'bob@example.org', 'invite-name': 'Bob', role: 'teacher' });
  await click('confirm-invite');
  expect(await server.received('POST /api/auth/invitations')).toEqual({
    email: 'bob@example.org',
    name: 'Bob',
    user_type: 'teacher',
    send_email: true,
  });
  await screen.findByDisplayValue(link);
});

it("offers the policy's roles in an invitation", async () => {
  const roles = ['application', 'student', 'teacher'].map((role) => ({ role, rights: [] }));
  server.respond('GET /api/policy', { policy: { roles }, known_roles: [{ role: 'tutor', users: 1 }] });
  server.respond('GET /api/auth/invitations', { invitations: [] });
  history.replaceState(null, '', '/?dialog=invite');
  render(InvitationsPage, { session: signedIn() });
  await screen.findByRole('option', { name: 'Teacher' });
  expect(textsOf('role', 'option')).toEqual([
    'Member',
    'Student',
    'Teacher',
    'Tutor',
    'Administrator',
    'Another role…',
  ]);
});

it("changes a user's role", async () => {
  renderActionsForBob();
  await click('user-actions', 'change-role');
  await fill({ role: 'admin' });
  await click('confirm-role');
  expect(await server.received('PATCH /api/accounts/bob')).toEqual({ user_type: 'admin' });
  await isGone('role-dialog');
});

it('disables a user of single sign-on after a confirmation', async () => {
  renderActionsForBob({ sign_in: 'provider' });
  await click('user-actions', 'disable-user');
  server.checkNothingElse();
  await click('confirm-disable');
  await server.received('POST /api/users/bob/disable');
  await isGone('disable-dialog');
});

it('enables a disabled user', async () => {
  renderActionsForBob({ is_disabled: true });
  await click('user-actions', 'enable-user');
  await server.received('POST /api/users/bob/enable');
});

it('erases a user only after the administrator has accepted the effects', async () => {
  renderActionsForBob();
  await click('user-actions', 'erase-user', 'confirm-erase');
  server.checkNothingElse();
  await click('understood', 'confirm-erase');
  await server.received('DELETE /api/people/bob');
  expect(server.queries.get('DELETE /api/people/bob')).toEqual({ is_id: 'true' });
  await isGone('erase-dialog');
});

it('warns that an erasure covers linked users', async () => {
  renderActionsForBob({ sign_in: 'none', linked_user_ids: ['bobbie'] });
  await click('user-actions', 'erase-user');
  await screen.findByText(/linked to this one are erased too/);
  await screen.findByText('bobbie');
});

it('does not offer to erase a user who is linked to the administrator', async () => {
  renderActionsForBob({ sign_in: 'none', linked_user_ids: [signedIn().me.user_id] });
  await click('user-actions');
  await screen.findByTestId('export-user');
  expect(screen.queryByTestId('erase-user')).toBeNull();
});

it("shows an application's user with their id, and offers only their calls, export and erasure", async () => {
  const learner = { user_id: 'plenary-app:lms:7', name: 'Sam', email: null, sign_in: 'application', unverified: true };
  server.respond('GET /api/users', { users: [learner], total: 1 });
  server.respond('GET /api/policy', { policy: { roles: [] }, known_roles: [] });
  render(Users, { session: signedIn() });
  await screen.findByText('plenary-app:lms:7');
  await screen.findByText('Name not verified');
  await click('user-actions');
  const items = await screen.findAllByRole('menuitem');
  expect(items.map((item) => item.textContent.trim())).toEqual(['Calls', 'Export data', 'Erase all data']);
});

it('erases an invited guest by their address', async () => {
  renderActionsForBob({ user_id: 'mailto:bob@example.org', sign_in: 'guest' });
  await click('user-actions', 'erase-user', 'understood', 'confirm-erase');
  const request = 'DELETE /api/people/mailto:bob@example.org';
  await server.received(request);
  expect(server.queries.get(request)).toEqual({});
});

async function chooseBobbie(): Promise<void> {
  server.respond('GET /api/users', { users: ['Bob', 'Bobbie'].map((name) => ({ user_id: name.toLowerCase(), name })) });
  await fill({ 'other-user': 'Bob' });
  // This fails if Bob himself is offered too.
  await clickRole('option', /Bob/u);
}

it.each(['disable', 'remove', 'erase'])('offers to transfer the meetings of a leaver: %s', async (action) => {
  server.respond('POST /api/users/bob/transfer', { transferred: 3 });
  renderActionsForBob();
  await click('user-actions', `${action}-user`, 'transfer-first', 'confirm-transfer');
  server.checkNothingElse();
  await chooseBobbie();
  await click('confirm-transfer');
  expect(await server.received('POST /api/users/bob/transfer')).toEqual({ user_id: 'bobbie' });
  await shows(`${action}-dialog`, 'Meetings transferred to Bobbie: 3');
});

it('links a former user to the one who continues', async () => {
  renderActionsForBob();
  await click('user-actions', 'link-user');
  await chooseBobbie();
  await click('confirm-link-user');
  expect(await server.received('POST /api/users/bob/link')).toEqual({ user_id: 'bobbie' });
  await isGone('link-user-dialog');
});

it.each([{ email: 'new@example.org' }, { name: 'Bob Roe' }])('confirms %o, as the list shows it', async (detail) => {
  renderActionsForBob({ sign_in: 'provider', unconfirmed_emails: ['new@example.org'], unconfirmed_name: 'Bob Roe' });
  await click('user-actions', `confirm-${detail.email ?? detail.name}`, 'submit-confirmation');
  expect(await server.received('POST /api/users/bob/confirm')).toEqual(detail);
  await isGone('confirmation-dialog');
});
