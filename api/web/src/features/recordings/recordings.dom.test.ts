import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { server } from '../../testing/server';
import Recordings from './Recordings.svelte';

it('asks only for the recording with the id of a share, and offers no way into the meeting', async () => {
  const meeting = 'meeting_0123456789ab8def8123456789abcdef';
  const route = `GET /api/meeting/${meeting}/recordings/recording_1`;
  server.refuse(route, 401, { code: 'AUTHENTICATION_REQUIRED' });
  render(Recordings, { meeting, recording: 'recording_1' });
  await screen.findByRole('button', { name: 'Try again' });
  expect(server.queries.has(route)).toBe(true);
  expect(document.querySelector(`a[href$="${meeting}"]`)).toBeNull();
});

it("sends the user of a platform's expired link back to their course", async () => {
  const meeting = 'meeting_0123456789ab8def8123456789abcdef';
  const route = `GET /api/meeting/${meeting}/recordings/recording_1`;
  history.replaceState(null, '', '#share=share_a.b.c');
  server.refuse(route, 401, { code: 'TOKEN_EXPIRED' });
  render(Recordings, { meeting, recording: 'recording_1' });
  await screen.findByText(/^Open the recording again from your course\./u);
  expect(server.headers.get(route)?.get('authorization')).toBe('Bearer share_a.b.c');
  expect(document.querySelector('main [data-testid=sign-in]')).toBeNull();
});
