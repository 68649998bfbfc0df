import { render } from '@testing-library/svelte/pure';
import { it } from 'vitest';

import Jobs from '../../features/jobs/Jobs.svelte';
import { click, isGone, shows } from '../../testing/page';
import { server, signedIn } from '../../testing/server';

it('shows why jobs have failed, and retries their queue', async () => {
  const empty = { waiting: 0, retrying: 0, failed: 0, oldest_at: null, problem: null, barred_nodes: [] };
  const failed = { ...empty, queue: 'composites', failed: 3, problem: 'ffmpeg is missing on node 2' };
  server.respond('GET /api/jobs', [failed, { ...empty, queue: 'of_a_later_version' }]);
  render(Jobs, { session: signedIn() });
  await shows('jobs', 'ffmpeg is missing on node 2');
  await shows('jobs', 'of_a_later_version');

  server.respond('GET /api/jobs', [{ ...empty, queue: 'composites' }]);
  await click('retry-composites');
  await server.received('POST /api/jobs/retry');
  await isGone('retry-composites');
});
