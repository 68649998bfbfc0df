// A cluster and a browser that all tests of a file share.
import { after, before } from 'node:test';

import { launch } from './browser.mjs';
import { startCluster } from './process.mjs';

/** Starts a cluster with this number of nodes and a browser before the first test; ends them after the last. `options` are those of `scripts/cluster up`. */
export function useCluster(nodes, options = []) {
  const shared = {};
  before(async () => {
    [shared.cluster, shared.browser] = await Promise.all([startCluster(nodes, options), launch()]);
  });
  after(async () => {
    await shared.browser?.close();
    await shared.cluster?.stop();
  });
  return shared;
}
