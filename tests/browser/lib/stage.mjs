// A cluster and a browser that all tests of a file share.
import assert from 'node:assert/strict';
import { after, afterEach, before } from 'node:test';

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

/** Subscriptions and feedback alone stay below this. */
export const MIN_RELAYED_BYTES = 20_000;

/** Like `useCluster`, for tests of media across nodes: they fail if no media has crossed. */
export function useRelayingCluster(nodes) {
  const shared = useCluster(nodes);
  let bytes = 0;
  afterEach(async () => {
    bytes = Math.max(bytes, await shared.cluster.relayedBytes());
  });
  after(() => assert.ok(bytes > MIN_RELAYED_BYTES, `the nodes have relayed only ${bytes} bytes`));
  return shared;
}
