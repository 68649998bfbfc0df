import { render, screen, waitFor } from '@testing-library/svelte/pure';
import { beforeEach, expect, it } from 'vitest';

import Reset from '../../features/profiles/Reset.svelte';
import SingleSignOn from '../../features/profiles/SingleSignOn.svelte';
import { click, fill, shows, showsAlert, valueOf } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import Login from './Login.svelte';

beforeEach(() => {
  server.respond('GET /api/auth/methods', { providers: [], password_reset: true, ldap: 'North School' });
});

it('signs in with a name that is no email address', async () => {
  signedIn();
  render(Login, { invitation: undefined });
  await screen.findByLabelText('Username or email');
  server.refuse('POST /api/auth/login', 401, { code: 'INVALID_CREDENTIALS' });
  await fill({ email: 'NORTH\\ada', password: 'wrong' });
  await click('submit');
  expect(await server.received('POST /api/auth/login')).toMatchObject({ email: 'NORTH\\ada' });
  await showsAlert('Wrong username or password');
});

it('says that a correct password must be changed', async () => {
  signedIn();
  render(Login, { invitation: undefined });
  await screen.findByLabelText('Username or email');
  server.refuse('POST /api/auth/login', 401, { code: 'PASSWORD_CHANGE_REQUIRED' });
  await fill({ email: 'ada', password: 'first password' });
  await click('submit');
  await server.received('POST /api/auth/login');
  await showsAlert('Your password is correct, but you must change it');
});

it('says where a password of the directory is reset', async () => {
  render(Reset);
  await screen.findByText(/North School, reset your password there/u);
});

it('shows why a test fails, and forgets the password', async () => {
  const failure = { code: 'invalid_certificate', message: 'set `ca_file`' };
  server.respond('POST /api/auth/ldap/test', {
    provider: 'North School',
    user: null,
    failure,
    received: [],
    notes: [],
  });
  render(SingleSignOn, { session: signedIn() });
  await fill({ 'ldap-username': 'ada', 'ldap-password': 'secret' });
  await click('test-ldap');
  expect(await server.received('POST /api/auth/ldap/test')).toEqual({ username: 'ada', password: 'secret' });
  await shows('test-result', 'Set ca_file');
  await waitFor(async () => expect(await valueOf('ldap-password')).toBe(''));
});
