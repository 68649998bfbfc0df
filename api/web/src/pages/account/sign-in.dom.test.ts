import { render, screen, waitFor } from '@testing-library/svelte/pure';
import { beforeEach, expect, it } from 'vitest';

import Reset from '../../features/profiles/Reset.svelte';
import { renewedAt } from '../../rest/activity';
import { click, fill, showsAlert, user } from '../../testing/page';
import { ownPolicy } from '../../testing/policies';
import { server, signedIn } from '../../testing/server';
import Login from './Login.svelte';

const ADA = { email: 'ada@example.org', password: 'correct horse' };

const opens = (path: string) => waitFor(() => expect(location.replace).toHaveBeenCalledWith(path));

beforeEach(() => {
  server.respond('GET /api/auth/methods', { providers: [], password_reset: true });
  signedIn();
});

it('reports a wrong password, and opens the requested page after the right one', async () => {
  history.replaceState(null, '', '/login?next=/admin/keys');
  render(Login, { invitation: undefined });
  server.refuse('POST /api/auth/login', 401, { code: 'INVALID_CREDENTIALS' });
  await fill({ ...ADA, password: 'wrong password' });
  await click('submit');
  await server.received('POST /api/auth/login');
  await showsAlert('Wrong email or password');
  expect(location.replace).not.toHaveBeenCalled();

  server.respond('POST /api/auth/login', {});
  await fill(ADA);
  await user.keyboard('{Enter}');
  expect(await server.received('POST /api/auth/login')).toEqual({ ...ADA, campus_id: null });
  await opens('/admin/keys');
});

it('reports activity before it opens a meeting, if there is an idle sign-out', async () => {
  history.replaceState(null, '', '/login?next=/m/meeting_1');
  signedIn({ policy: ownPolicy({ idle_minutes: 15 }) });
  server.respond('POST /api/auth/activity', { idle_minutes: 15, token: null });
  render(Login, { invitation: undefined });
  await fill(ADA);
  await click('submit');
  await server.received('POST /api/auth/login');
  await server.received('POST /api/auth/activity');
  await opens('/m/meeting_1');
  expect(renewedAt()).toBeGreaterThan(0);
});

it('does not lead to another site', async () => {
  history.replaceState(null, '', '/login?next=//other.invalid/');
  render(Login, { invitation: undefined });
  await showsAlert('another site');
  await fill(ADA);
  await click('submit');
  await server.received('POST /api/auth/login');
  await opens('/');
});

it('passes the response to a test sign-in on, and signs nobody in', async () => {
  history.replaceState(null, '', '/login?code=7&state=test-1');
  render(Login, { invitation: undefined });
  await opens('/admin/sso?code=7&state=test-1');
  server.checkNothingElse();
});

it('creates an account with the address of an invitation', async () => {
  server.respond('POST /api/auth/invitation', { email: ADA.email });
  render(Login, { invitation: 'secret' });
  await server.received('POST /api/auth/invitation');
  await screen.findByDisplayValue(ADA.email);
  await fill({ name: ' Ada ', password: ADA.password });
  await click('submit');
  expect(await server.received('POST /api/auth/accept')).toEqual({ invitation: 'secret', name: 'Ada', ...ADA });
  await opens('/');
});

it('shows the name of an invitation as fixed if the policy says so', async () => {
  server.respond('POST /api/auth/invitation', { name: 'Ada Lovelace', keeps_name: true });
  render(Login, { invitation: 'secret' });
  await server.received('POST /api/auth/invitation');
  expect((await screen.findByDisplayValue<HTMLInputElement>('Ada Lovelace')).readOnly).toBe(true);
});

it('says why an invitation is not valid', async () => {
  server.refuse('POST /api/auth/accept', 404, { code: 'INVITATION_NOT_FOUND', message: 'it has expired' });
  render(Login, { invitation: 'secret' });
  await server.received('POST /api/auth/invitation');
  await fill({ name: 'Ada', ...ADA });
  await click('submit');
  await server.received('POST /api/auth/accept');
  await showsAlert('ask for a new one. (Technical details: it has expired)');
});

it('requests a reset link', async () => {
  render(Reset);
  await fill({ email: ADA.email });
  await click('submit');
  expect(await server.received('POST /api/auth/reset/request')).toEqual({ email: ADA.email });
  await screen.findByTestId('reset-sent');
});

it('sets a new password with a reset link', async () => {
  history.replaceState(null, '', '/reset#secret');
  server.respond('POST /api/auth/reset/check', { email: ADA.email });
  render(Reset);
  await server.received('POST /api/auth/reset/check');
  await fill({ password: 'battery staple' });
  await click('submit');
  expect(await server.received('POST /api/auth/reset')).toEqual({ token: 'secret', new_password: 'battery staple' });
  await opens('/');
});
