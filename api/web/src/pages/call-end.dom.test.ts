import { render, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { FakeSocket } from '../../../client/src/testing/fake-socket';
import { savePrefs } from '../storage/prefs';
import { createCall, MEETING } from '../testing/call';
import { click, textsOf } from '../testing/page';
import { server } from '../testing/server';
import Meeting from './Meeting.svelte';

// The page insists on WebRTC, while the library can join without it.
vi.mock(import('@plenary/client'), async (original) => ({ ...(await original()), hasWebRtc: () => true }));

const PREVIEW = { name: 'Weekly', status: 'live', guests_allowed: true };

/** Joins, loses the connection, and is refused with this code on returning. */
async function returnTo(refusal: string, preview: object = {}): Promise<void> {
  createCall('attendee');
  savePrefs({ name: 'Me', micOn: false, cameraOn: false });
  server.respond(`GET ${MEETING}/preview`, PREVIEW);
  server.respond(`GET ${MEETING}/recordings`, { recordings: [] });
  render(Meeting, { meeting: 'meeting_1' });
  await click('join');
  await server.received(`POST ${MEETING}/join`);
  await screen.findByTestId('leave');
  server.respond(`GET ${MEETING}/preview`, { ...PREVIEW, ...preview });
  FakeSocket.refusal = refusal;
  for (const socket of [...FakeSocket.all]) socket.reset();
  await waitFor(() => expect(textsOf('call')).toEqual([]));
}

it.each(['MEETING_NOT_LIVE', 'MEETING_ENDED'])('offers no Rejoin to a page that returns to %s', async (refusal) => {
  await returnTo(refusal);
  expect(screen.getByRole('heading').textContent).toContain('ended');
  expect(textsOf('rejoin')).toEqual([]);
});

it('offers no Rejoin to a page that was blocked while it was offline', async () => {
  await returnTo('ACCESS_DENIED', { is_blocked: true });
  await screen.findByText(/You can't join this meeting/u);
  expect(textsOf('rejoin')).toEqual([]);
});
