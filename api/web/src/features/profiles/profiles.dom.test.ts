import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { click, fill, shows, valueOf } from '../../testing/page';
import { ownPolicy } from '../../testing/policies';
import { server, signedIn } from '../../testing/server';
import ChangePassword from './ChangePassword.svelte';
import Profile from './Profile.svelte';

it('saves the profile', async () => {
  const session = signedIn();
  const change = { name: 'Ada Lovelace', language: null, timezone: 'Asia/Tokyo' };
  server.respond('PATCH /api/me', { ...session.me, ...change });
  render(Profile, { session });
  await fill({ 'profile-name': change.name, 'time-zone': change.timezone });
  await click('save-profile');
  expect(await server.received('PATCH /api/me')).toEqual(change);
  await shows('profile-saved', 'Saved');
});

it('changes the password and clears the fields', async () => {
  render(ChangePassword, { session: signedIn() });
  await fill({ 'current-password': 'correct horse', 'new-password': 'battery staple' });
  await click('save-password');
  expect(await server.received('POST /api/auth/password')).toEqual({
    old_password: 'correct horse',
    new_password: 'battery staple',
  });
  await shows('password-changed', 'Password changed');
  expect([await valueOf('current-password'), await valueOf('new-password')]).toEqual(['', '']);
});

it('keeps the name of someone who may not change it', async () => {
  const session = signedIn({ policy: ownPolicy({ rights: [] }) });
  server.respond('PATCH /api/me', session.me);
  render(Profile, { session });
  expect(screen.getByTestId<HTMLInputElement>('profile-name').readOnly).toBe(true);
  await click('save-profile');
  expect(await server.received('PATCH /api/me')).toEqual({ language: null, timezone: null });
});
