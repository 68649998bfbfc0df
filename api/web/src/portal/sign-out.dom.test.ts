import { expect, it, vi } from 'vitest';

import { listOwnImages } from '../features/backgrounds/own-images';
import { loadPrefs, savePrefs } from '../storage/prefs';
import { server } from '../testing/server';
import { forgetSession, signOut } from './session';

async function signOutHere(): Promise<void> {
  await signOut();
  await server.received('POST /api/auth/logout');
}

it.each([
  ['signing out', signOutHere],
  ['the end of an idle session', forgetSession],
])("leaves the next user no background images after %s, and doesn't show the room", async (_, end) => {
  const databases = new Set<string>();
  const open = (name: string): never => {
    databases.add(name);
    throw new Error('only the name matters');
  };
  vi.stubGlobal('indexedDB', { open, deleteDatabase: (name: string) => databases.delete(name) });
  await listOwnImages();
  expect(databases.size).toBe(1);
  savePrefs({ background: 'own-1' });
  await end();
  expect([databases.size, loadPrefs().background]).toEqual([0, 'strong']);
});

it('signs out where storage is disabled, and keeps a built-in background', async () => {
  vi.stubGlobal('indexedDB', undefined);
  savePrefs({ background: 'coast' });
  await signOutHere();
  expect(loadPrefs().background).toBe('coast');
});
