import type { SignInTest } from '@plenary/client';
import { cleanup, render, waitFor } from '@testing-library/svelte/pure';
import { beforeEach, expect, it } from 'vitest';

import { click, shows, showsAlert } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import SingleSignOn from './SingleSignOn.svelte';

const RESULT: SignInTest = {
  provider: 'School',
  user: { user_id: 'f3a1', campus_id: 'north', name: 'Grace', email: null, user_type: 'admin', profile_image: null },
  failure: null,
  received: [{ source: 'id_token', claims: { name: '<b>Grace</b>', groups: ['head'] } }],
  notes: [{ code: 'email_unverified', message: 'set `trust_emails = true`', is_warning: true }],
};

beforeEach(() => {
  server.respond('GET /api/auth/methods', { providers: [{ id: 'one', label: 'School' }], password_reset: false });
});

async function start(returnPage: string, expected: string): Promise<void> {
  const started = { url: 'https://id.example.org/authorize', redirect_uri: returnPage, test: 'signed' };
  server.respond('POST /api/auth/sso/test/start', started);
  render(SingleSignOn, { session: signedIn() });
  await click('test-sign-in');
  expect(await server.received('POST /api/auth/sso/test/start')).toEqual({ provider: 'one' });
  await waitFor(() => expect(location.assign).toHaveBeenCalledWith(expected));
}

async function runTest(result: SignInTest): Promise<void> {
  await start(`${location.origin}/login`, 'https://id.example.org/authorize');
  cleanup();
  history.replaceState(null, '', '/admin/sso?code=7&state=test-1&session_state=other');
  server.respond('POST /api/auth/sso/test/finish', result);
  render(SingleSignOn, { session: signedIn() });
  expect(await server.received('POST /api/auth/sso/test/finish')).toEqual({
    test: 'signed',
    code: '7',
    state: 'test-1',
  });
  expect(location.search).toBe('');
}

it('shows the user, the notes and the claims of a test', async () => {
  await runTest(RESULT);
  for (const text of ['School', 'Grace', 'Administrator', 'f3a1', 'north']) await shows('test-result', text);
  await shows('test-notes', 'Set trust_emails = true');
  for (const text of ['<b>Grace</b>', '["head"]']) await shows('claims-id_token', text);
});

it('shows why a sign-in would fail', async () => {
  await runTest({ ...RESULT, user: null, failure: { code: 'invalid_client', message: 'check `client_secret`' } });
  await showsAlert('Check client_secret');
});

it('moves to the host to which the provider redirects', async () => {
  await start('https://meet.example.org/login', 'https://meet.example.org/admin/sso');
});

it('says that the provider is unreachable', async () => {
  server.refuse('POST /api/auth/sso/test/start', 503, { code: 'ISSUER_UNAVAILABLE', message: 'connection refused' });
  render(SingleSignOn, { session: signedIn() });
  await click('test-sign-in');
  await server.received('POST /api/auth/sso/test/start');
  await showsAlert('connection refused');
});
