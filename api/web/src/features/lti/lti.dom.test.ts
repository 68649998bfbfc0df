import { render, waitFor } from '@testing-library/svelte/pure';
import { expect, test } from 'vitest';

import { shows, textsOf } from '../../testing/page';
import { server } from '../../testing/server';
import LtiLogin from './LtiLogin.svelte';
import LtiRoom from './LtiRoom.svelte';

const ROOM = {
  campus_id: 'school',
  title: 'Algebra',
  name: 'Ben',
  is_instructor: false,
  is_running: false,
  recordings: [],
};

async function returnToTab(): Promise<void> {
  server.headers.clear();
  document.dispatchEvent(new Event('visibilitychange'));
  await waitFor(() => expect(server.headers.has('GET /lti/room')).toBe(true));
}

test('a waiting learner sits out an outage, but not a revocation', async () => {
  server.respond('GET /api/branding', {});
  server.respond('GET /lti/room', ROOM);
  server.respond('GET /lti/running', {});
  render(LtiRoom);
  await shows('lti-status', "hasn't started");
  server.refuse('GET /lti/room', 503, { code: 'NO_QUORUM', message: 'no quorum' });
  await returnToTab();
  server.respond('GET /lti/room', { ...ROOM, is_running: true });
  await returnToTab();
  await shows('lti-status', 'has started');
  server.refuse('GET /lti/room', 401, { code: 'INVALID_TOKEN', message: 'the registration was revoked' });
  await returnToTab();
  await shows('lti-failure', 'the registration was revoked');
  expect(textsOf('lti-join')).toEqual([]);
});

test("a refused login drops the tab's previous launch", async () => {
  sessionStorage.setItem('plenary.lti', 'of somebody else');
  server.refuse('POST /lti/start', 400, { code: 'SIGN_IN_FAILED', message: 'this platform is not registered' });
  render(LtiLogin);
  await server.received('POST /lti/start');
  await shows('lti-failure', 'not registered');
  expect(sessionStorage.getItem('plenary.lti')).toBeNull();
});
