import { render } from '@testing-library/svelte/pure';
import { it } from 'vitest';

import AllStreams from '../../features/streams/AllStreams.svelte';
import { click, isGone, shows } from '../../testing/page';
import { server, signedIn } from '../../testing/server';

it("revokes a stream's link and stops it, each after a confirmation", async () => {
  const stream = {
    meeting_id: 'meeting_1',
    meeting_name: 'Assembly',
    started_at: '2030-01-01T10:00:00Z',
    targets: ['live.example.org'],
  };
  server.respond('GET /api/streams', [{ ...stream, has_link: true }]);
  render(AllStreams, { session: signedIn() });
  await shows('all-streams', 'Watch link, live.example.org');

  await click('revoke-watch-link');
  server.checkNothingElse();
  server.respond('GET /api/streams', [{ ...stream, has_link: false }]);
  await click('confirm-stream');
  await server.received('DELETE /api/meeting/meeting_1/stream/link');
  await isGone('revoke-watch-link');

  await click('stop-stream');
  server.respond('GET /api/streams', []);
  await click('confirm-stream');
  await server.received('POST /api/meeting/meeting_1/stream/stop');
  await shows('all-streams', 'No stream is running');
});
