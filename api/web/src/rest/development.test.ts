import { afterEach, expect, it, vi } from 'vitest';

import { loadPrefs, savePrefs } from '../storage/prefs';
import { developmentToken, signInForDevelopment } from './development';

const tokenFor = (aud) => `header.${btoa(JSON.stringify({ aud }))}.signature`;
const DEVELOPMENT = tokenFor('urn:plenary:development');

afterEach(() => vi.unstubAllGlobals());

it.each([
  ['the token of a development node', DEVELOPMENT, 200, 'plenary-dev', [DEVELOPMENT, 'Host']],
  ['a forged token', DEVELOPMENT, 401, 'plenary-dev', [undefined, 'Ada']],
  ['the token of another user', DEVELOPMENT, 200, 'eve', [undefined, 'Ada']],
  ['an ordinary user token', tokenFor('plenary-user'), 200, 'plenary-dev', [undefined, 'Ada']],
  ['no token at all', 'nonsense', 200, 'plenary-dev', [undefined, 'Ada']],
])('decides whether a link with %s signs in', async (_, token, status, id, expected) => {
  const stored = new Map();
  vi.stubGlobal('localStorage', { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) });
  vi.stubGlobal('location', new URL('http://localhost/'));
  const body = { success: status === 200, data: { user_id: id, name: 'Host' } };
  vi.stubGlobal('fetch', async () => Response.json(body, { status }));
  savePrefs({ account: 'Ada' });
  await signInForDevelopment(token);
  expect([developmentToken(), loadPrefs().account]).toEqual(expected);
});
