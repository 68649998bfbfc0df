import { beforeEach, expect, it, vi } from 'vitest';

import { savePrefs } from '../../storage/prefs';
import { rememberedPeople, rememberPerson, saveChoice } from '../../storage/remembered';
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

it.each([undefined, null])('keeps new guests out of a browser in which somebody is blocked: %s', async (choice) => {
  const gus = { participant: 'gus', name: 'Gus', token: 'blocked' };
  rememberPerson('meeting_1', gus, undefined);
  if (choice === null) saveChoice('meeting_1', choice);
  let [isBlocked, isSignedIn] = [true, false];
  vi.stubGlobal('fetch', async (_: string, { headers }: RequestInit) => {
    const isGus = new Headers(headers).get('Authorization') === 'Bearer blocked';
    const data = isGus ? { is_known: false, is_blocked: isBlocked } : { is_known: isSignedIn, signed_in: isSignedIn };
    return Response.json({ success: true, data });
  });
  expect([(await open()).isBlocked, rememberedPeople('meeting_1')]).toEqual([true, [gus]]);
  isSignedIn = true;
  expect((await open()).isBlocked).toBe(false);
  [isBlocked, isSignedIn] = [false, false];
  expect([(await open()).isBlocked, rememberedPeople('meeting_1')]).toEqual([false, []]);
});
