import { render, screen } from '@testing-library/svelte/pure';
import { beforeEach, expect, it, vi } from 'vitest';

import { click, fill, hasFocus, isGone, shows, user, valueOf } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import KeysSection from './KeysSection.svelte';

const KEY = {
  id: 'key_1',
  user_id: 'key_1',
  name: 'Moodle',
  creator_name: 'Ada',
  created_at: '2026-01-01T10:00:00Z',
  expires_at: null,
};

beforeEach(() => {
  server.respond('GET /api/keys', []);
  server.respond('GET /api/livekit/keys', []);
  server.respond('POST /api/keys', { ...KEY, key: 'the secret' });
  server.respond('GET /api/secrets/unattributed', [
    { kind: 'webhook', name: 'https://old.example/', created_at: KEY.created_at, path: '/api/webhooks/1' },
  ]);
  render(KeysSection, { session: signedIn() });
});

it('lists secrets of unknown origin until they are revoked', async () => {
  await shows('secret-review', 'https://old.example/');
  server.respond('GET /api/secrets/unattributed', []);
  await click('revoke-secret', 'revoke-secret-now');
  await server.received('DELETE /api/webhooks/1');
  await isGone('secret-review');
});

it('creates an API key, shows its secret, and revokes it after a confirmation', async () => {
  await click('add-key');
  await fill({ 'key-name': 'Moodle' });
  server.respond('GET /api/keys', [KEY]);
  await click('save-key');
  expect(await server.received('POST /api/keys')).toEqual({ name: 'Moodle' });
  expect(await valueOf('secret')).toBe('the secret');

  await click('revoke-key');
  server.checkNothingElse();
  server.respond('GET /api/keys', []);
  await click('revoke-key-now');
  await server.received('DELETE /api/keys/key_1');
  await screen.findByText('No API keys yet');
  await isGone('secret');
});

it('gives a key the chosen role and lifetime', async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: new Date('2026-01-01T10:00:00Z') });
  await click('add-key');
  await fill({ 'key-name': 'Moodle' });
  await user.selectOptions(screen.getByLabelText('Expires'), '7');
  await user.selectOptions(screen.getByLabelText('Role'), 'true');
  await click('save-key');
  expect(await server.received('POST /api/keys')).toEqual({
    name: 'Moodle',
    user_type: 'admin',
    expires_at: '2026-01-08T10:00:00.000Z',
  });
  await hasFocus('secret');
});

it('shows the variables of a new LiveKit key until it is revoked', async () => {
  await click('add-livekit-key');
  server.respond('POST /api/livekit/keys', { ...KEY, secret: 'secret' });
  server.respond('GET /api/livekit/keys', [KEY]);
  await user.keyboard('Agent{Enter}');
  expect(await server.received('POST /api/livekit/keys')).toEqual({ name: 'Agent' });
  await shows('livekit-keys', 'key_1');
  expect(await valueOf('secret')).toBe(
    `LIVEKIT_URL=ws://${location.host}\nLIVEKIT_API_KEY=key_1\nLIVEKIT_API_SECRET=secret`,
  );

  server.respond('GET /api/livekit/keys', []);
  await click('revoke-livekit-key', 'revoke-livekit-key-now');
  await server.received('DELETE /api/livekit/keys/key_1');
  await shows('livekit', 'No LiveKit keys yet');
  await isGone('secret');
});

it('creates a LiveKit key whose joins create no rooms, and marks it', async () => {
  await click('add-livekit-key');
  server.respond('POST /api/livekit/keys', { ...KEY, auto_create: false, secret: 'secret' });
  server.respond('GET /api/livekit/keys', [{ ...KEY, auto_create: false }]);
  await fill({ 'livekit-key-name': 'Element' });
  await click('auto-create', 'save-livekit-key');
  expect(await server.received('POST /api/livekit/keys')).toEqual({ name: 'Element', auto_create: false });
  await shows('livekit-keys', 'Joining does not create rooms');
});

it("creates an application's key, which acts as no person, and leaves platforms out of the list", async () => {
  await click('add-key');
  await fill({ 'key-name': 'Portal', 'key-application': 'campus-portal' });
  await isGone('key-user');
  server.respond('GET /api/keys', [
    { ...KEY, application: 'campus-portal' },
    { ...KEY, id: 'key_2', platform: 'lti' },
  ]);
  await click('save-key');
  expect(await server.received('POST /api/keys')).toEqual({ name: 'Portal', application: 'campus-portal' });
  await shows('keys', 'campus-portal');
  expect(screen.getAllByTestId('revoke-key')).toHaveLength(1);
});
