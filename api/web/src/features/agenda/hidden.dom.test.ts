import { render, screen } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import { click, hasFocus, isGone, shows } from '../../testing/page';
import { server, signedIn } from '../../testing/server';
import Overview from './Overview.svelte';

const MEETING = { id: 'm1', meeting_name: 'Sales pitch', creator_id: 'eve', creator_name: 'Eve', is_host: false };
const ENTRY = { meeting: MEETING, start_time: '2090-01-01T09:00:00Z', end_time: null, status: 'scheduled' };

function setHidden(isHidden: boolean): void {
  server.respond('GET /api/agenda', isHidden ? [] : [ENTRY]);
  server.respond('GET /api/agenda/hidden', isHidden ? [MEETING] : []);
}

it('removes an invitation from the agenda after a confirmation, and restores it', async () => {
  server.respond('GET /api/agenda/live', [
    { meeting: { ...MEETING, id: 'm2', creator_id: 'ada' }, started_at: ENTRY.start_time, participant_count: 1 },
  ]);
  for (const path of ['agenda/past', 'recordings']) server.respond(`GET /api/${path}`, []);
  server.respond('POST /api/me/room', { code: 'abc-defg-hjk', url: 'https://meet.example/m/abc', meeting_id: null });
  setHidden(false);
  render(Overview, { session: signedIn() });
  await server.received('POST /api/me/room');
  await shows('live-meeting', 'Sales pitch');
  await shows('upcoming-meeting', 'Sales pitch');
  expect(screen.getAllByTestId('hide-meeting'), 'own meetings have no button').toHaveLength(1);

  await click('hide-meeting');
  server.checkNothingElse();
  setHidden(true);
  await click('confirm-hide');
  await server.received('PUT /api/agenda/hidden/m1');
  await isGone('upcoming-meeting');
  await hasFocus('hidden-meetings');

  setHidden(false);
  await click('hidden-meetings', 'restore-meeting');
  await server.received('DELETE /api/agenda/hidden/m1');
  await shows('upcoming-meeting', 'Sales pitch');
  await isGone('hidden-meetings');
});
