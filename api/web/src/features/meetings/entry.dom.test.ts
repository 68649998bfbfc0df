import { beforeEach, expect, it } from 'vitest';

import { savePrefs } from '../../storage/prefs';
import { server, signedIn } from '../../testing/server';
import { Entry } from './entry.svelte';

const MEETING = '/api/meeting/meeting_1';

async function open(fragment = ''): Promise<Entry> {
  history.replaceState(null, '', `/m/meeting_1${fragment}`);
  const entry = new Entry('meeting_1');
  await entry.check();
  expect(entry.step).toBe('ready');
  return entry;
}

beforeEach(() => {
  savePrefs({ name: 'Bob' });
  server.respond(`GET ${MEETING}/preview`, { signed_in: true });
});

it("suggests the name of a link's token, also after a reload", async () => {
  signedIn({ name: 'Ada' });
  expect((await open('#token=a.b.c')).name).toBe('Ada');
  expect(server.headers.get('GET /api/me')?.get('Authorization')).toBe('Bearer a.b.c');
  expect((await open()).name).toBe('Ada');
});

it('suggests the last used name if the token has none, or is rejected', async () => {
  signedIn({ name: null });
  expect((await open('#token=a.b.c')).name).toBe('Bob');
  server.refuse('GET /api/me', 401, { code: 'UNAUTHORIZED' });
  expect((await open('#token=a.b.c')).name).toBe('Bob');
});

it('keeps the name with which the user has joined in this tab', async () => {
  signedIn({ name: 'Ada' });
  const entry = await open('#token=a.b.c');
  entry.api.become('meeting_1', { participant: 'ada', name: 'Countess', token: 'rejoin' });
  await entry.check();
  expect(entry.name).toBe('Countess');
});

it('asks for no name without a token', async () => {
  expect((await open()).name).toBe('Bob');
  server.checkNothingElse();
});
