import { render } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';

import Jobs from '../../features/jobs/Jobs.svelte';
import { click, isGone, shows, textsOf } from '../../testing/page';
import { server, signedIn } from '../../testing/server';

it('shows why jobs have failed, and retries their queue', async () => {
  const empty = { waiting: 0, retrying: 0, failed: 0, oldest_at: null, problem: null, barred_nodes: [] };
  const problem = 'ffmpeg is missing on node 2';
  const barred_nodes = [1, 2].map((node_id) => ({ node_id, problem }));
  const failed = { ...empty, queue: 'composites', failed: 3, problem, barred_nodes };
  server.respond('GET /api/jobs', [failed, { ...empty, queue: 'of_a_later_version' }]);
  render(Jobs, { session: signedIn() });
  await shows('jobs', 'ffmpeg is missing on node 2');
  await shows('jobs', 'of_a_later_version');
  expect(textsOf('jobs', 'td p')).toEqual([problem, 'Node 1 takes no jobs for now.', 'Node 2 takes no jobs for now.']);

  server.respond('GET /api/jobs', [{ ...empty, queue: 'composites' }]);
  await click('retry-composites');
  await server.received('POST /api/jobs/retry');
  await isGone('retry-composites');
});
