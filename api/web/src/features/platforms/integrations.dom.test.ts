import { cleanup, render, screen } from '@testing-library/svelte/pure';
import { beforeEach, expect, it } from 'vitest';

import { click, fill, hasFocus, isGone, shows, showsAlert, textsOf, valueOf } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import Integrations from './Integrations.svelte';

const KEY = { id: 'key_1', name: 'Script', creator_name: 'Ada', created_at: '2026-01-01T10:00:00Z', expires_at: null };

beforeEach(() => {
  server.respond('GET /api/keys', [KEY]);
  server.respond('GET /api/embedding', { origins: ['https://old.example'] });
  render(Integrations, { session: signedIn() });
});

it('shows the URLs before any platform exists, and lists no ordinary key', async () => {
  for (const card of ['bigbluebutton', 'lti']) await shows(card, 'No platforms yet');
  expect(textsOf('bigbluebutton-url')).toEqual([`${location.origin}/bigbluebutton/`]);
  expect(textsOf('lti-url')).toEqual(['login', 'launch', 'keys'].map((name) => `${location.origin}/lti/${name}`));
});

it('shows a new BigBlueButton secret until it is revoked', async () => {
  const draft = { name: 'Moodle', application: 'moodle', platform: 'bigbluebutton', trust_user_ids: true };
  await click('add-bigbluebutton');
  await fill({
    'bigbluebutton-name': 'Moodle',
    'bigbluebutton-application': 'moodle',
    'bigbluebutton-product': 'Moodle',
  });
  server.respond('POST /api/keys', { ...KEY, ...draft, key: 'the secret' });
  server.respond('GET /api/keys', [{ ...KEY, ...draft }]);
  await click('save-bigbluebutton');
  expect(await server.received('POST /api/keys')).toEqual(draft);
  expect(await valueOf('secret')).toBe('the secret');

  await click('revoke-bigbluebutton', 'revoke-bigbluebutton-now');
  await server.received('DELETE /api/keys/key_1');
  await isGone('secret');
});

it.each([
  ['Canvas', [], true],
  ['Canvas', ['trust-user-ids'], false],
  ['Greenlight', [], false],
  ['Nextcloud', [], false],
  ['other', [], false],
  ['other', ['trust-user-ids'], true],
])('for %s, after clicks on %j, trusts user IDs: %s', async (product, clicks, trusts) => {
  await click('add-bigbluebutton');
  await fill({ 'bigbluebutton-name': 'Rooms', 'bigbluebutton-application': 'rooms', 'bigbluebutton-product': product });
  const created = { ...KEY, id: 'key_2', platform: 'bigbluebutton', trust_user_ids: trusts };
  server.respond('POST /api/keys', { ...created, key: 'the secret' });
  server.respond('GET /api/keys', [created]);
  await click(...clicks, 'lasting-links', 'save-bigbluebutton');
  const draft = { name: 'Rooms', application: 'rooms', platform: 'bigbluebutton', lasting_links: true };
  expect(await server.received('POST /api/keys')).toEqual({ ...draft, trust_user_ids: trusts || undefined });
  await shows('bigbluebutton-keys', 'Script');
  expect(screen.queryByText("A user ID doesn't skip the waiting room") === null).toBe(trusts);
});

const ROLES = ['instructor', 'teaching_assistant', 'institution_instructor'];

it.each([
  ['bigbluebutton', 'yes', { trust_user_ids: true }],
  ['bigbluebutton', 'no', { trust_user_ids: false }],
  ['lti', 'yes', { lti: { host_roles: ROLES } }],
  ['lti', 'no', { lti: { host_roles: ROLES.slice(0, 2) } }],
])('asks about an older %s key, and sends the answer %s', async (platform, answer, change) => {
  cleanup();
  const key = { ...KEY, platform, lti: platform === 'lti' ? { issuer: '', host_roles: ROLES } : undefined };
  server.respond('GET /api/keys', [{ ...key, needs_decision: true }]);
  render(Integrations, { session: signedIn() });
  await shows(`${platform}-keys`, 'Should');
  server.respond('PATCH /api/keys/key_1', key);
  server.respond('GET /api/keys', [key]);
  await click(`decide-${answer}`);
  expect(await server.received('PATCH /api/keys/key_1')).toEqual(change);
  await isGone('decide-yes');
  await hasFocus(`add-${platform}`);
});

it('registers an LTI platform from pasted values, and shows no secret', async () => {
  const issuer = 'https://lms.example';
  const lti = {
    issuer,
    client_id: 'tool',
    deployment_ids: ['1', '2:b'],
    authorization_url: `${issuer}/auth`,
    jwks_url: `${issuer}/keys`,
    host_roles: ['instructor', 'institution_instructor'],
  };
  const draft = { name: 'Open edX', application: 'edx', platform: 'lti', lti };
  await click('add-lti', 'lti-dynamic', 'lti-institution_instructor');
  await fill({
    'lti-name': 'Open edX',
    'lti-application': 'edx',
    'lti-issuer': `${issuer} `,
    'lti-client_id': ' tool',
    'lti-deployment_ids': '1, 2:b,',
    'lti-authorization_url': lti.authorization_url,
    'lti-jwks_url': lti.jwks_url,
  });
  server.respond('POST /api/keys', { ...KEY, ...draft, key: '' });
  server.respond('GET /api/keys', [{ ...KEY, ...draft }]);
  await click('save-lti');
  expect(await server.received('POST /api/keys')).toEqual(draft);
  await shows('lti-keys', `${issuer} · tool · 1, 2:b`);
  await hasFocus('add-lti');
  expect(textsOf('secret')).toEqual([]);
});

it('shows the link with which an LTI platform registers itself', async () => {
  await click('add-lti');
  await fill({ 'lti-name': 'Moodle', 'lti-application': 'moodle' });
  const created = { ...KEY, platform: 'lti', lti: { issuer: '', host_roles: ['instructor'] } };
  server.respond('POST /api/keys', { ...created, key: 'the link' });
  server.respond('GET /api/keys', [created]);
  await click('save-lti');
  expect(await server.received('POST /api/keys')).toMatchObject({ lti: { dynamic: true } });
  expect(await valueOf('secret')).toBe('the link');
  await shows('lti-keys', "hasn't used its link");
});

it("adds and removes an origin, and keeps another administrator's changes", async () => {
  await shows('origins', 'https://old.example');
  server.respond('GET /api/embedding', { origins: ['https://other.example'] });
  await fill({ origin: 'https://new.example/' });
  await click('add-origin');
  expect(await server.received('PUT /api/embedding')).toEqual({
    origins: ['https://other.example', 'https://new.example'],
  });
  await shows('origins', 'https://other.example');
  await click('remove-origin', 'remove-origin-now');
  expect(await server.received('PUT /api/embedding')).toEqual({ origins: [] });
});

it('says why an origin is refused, and keeps it in the field', async () => {
  server.refuse('PUT /api/embedding', 400, { code: 'VALIDATION_FAILED', message: 'an origin has no path' });
  await fill({ origin: 'https://new.example/page' });
  await click('add-origin');
  await server.received('PUT /api/embedding');
  await showsAlert('an origin has no path');
  expect(await valueOf('origin')).toBe('https://new.example/page');
});
