import { render, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, test } from 'vitest';

import { fill, shows, showsAlert, textsOf } from '../../testing/page';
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

test('searches each recording with its own token, and tells an instructor who may edit', async () => {
  const started = { title: null, started_at: '2030-03-25T09:00:00Z' };
  const recordings = ['one', 'two'].map((id) => ({
    ...started,
    id,
    duration_seconds: 60,
    breakout_room: null,
    published: true,
    url: `https://node/m/of-${id}/recordings/${id}#share=${id}.token`,
  }));
  const match = { start_ms: 7000, text: 'Rings', page: 2, url: 'https://node/m/of-one/recordings/one?t=7' };
  server.respond('GET /api/branding', {});
  server.respond('GET /lti/room', { ...ROOM, is_instructor: true, recordings });
  server.respond('GET /api/meeting/of-one/recordings/search', {
    recordings: [{ ...started, id: 'one', start_ms: 0, matches: [match] }],
    unreadable: [],
  });
  server.refuse('GET /api/meeting/of-two/recordings/search', 404, { code: 'RECORDING_NOT_FOUND' });
  server.refuse('POST /lti/edit', 403, { code: 'ACCESS_DENIED', message: 'only hosts' });
  render(LtiRoom);
  (await screen.findAllByTestId('lti-edit'))[0]?.click();
  expect(String(await server.received('POST /lti/edit'))).toBe('recording_id=one');
  await showsAlert('Only instructors who were in the meeting');
  await fill({ search: 'rings' });
  await Promise.all([shows('match', 'Rings'), shows('not-searched', "weren't searched")]);
  expect(screen.getByTestId('match').getAttribute('href')).toBe('/m/of-one/recordings/one?t=7#share=one.token');
  expect(server.headers.get('GET /api/meeting/of-two/recordings/search')?.get('authorization')).toBe(
    'Bearer two.token',
  );
});

test("a refused login drops the tab's previous launch", async () => {
  sessionStorage.setItem('plenary.lti', 'of somebody else');
  server.refuse('POST /lti/start', 400, { code: 'SIGN_IN_FAILED', message: 'this platform is not registered' });
  render(LtiLogin);
  await server.received('POST /lti/start');
  await shows('lti-failure', 'not registered');
  expect(sessionStorage.getItem('plenary.lti')).toBeNull();
});
