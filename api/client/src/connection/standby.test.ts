import { expect, it, vi } from 'vitest';

import type { SignalingClient } from '../protocol/signal';
import { waitFor, waitUntil } from '../testing/wait';
import type { PreparedPeer } from './prepared-peer';
import { serversOf, Standby, type Route } from './standby';

it('uses the addresses that the page can reach, and that of the site last', () => {
  const standbys = [{ node: 2, url: 'http://two' }, { node: 3, url: 'https://three/' }, { node: 4 }];
  expect(serversOf(standbys, 'http://site/')).toEqual(['http://two/', 'https://three/', 'http://site/']);
  expect(serversOf(standbys, 'https://site/video/')).toEqual(['https://three/', 'https://site/video/']);
});

it('tries again when a proxy leads to the node that serves the session', async () => {
  const nodes = [1, 1, 2];
  const opened: string[] = [];
  const open = (server: string): SignalingClient => {
    opened.push(server);
    const node = nodes.shift();
    return {
      request: () => Promise.resolve({ type: 'standing_by', node }),
      close: () => undefined,
    } as unknown as SignalingClient;
  };
  const standby = new Standby('https://site/', open, () => undefined);
  standby.update({ ticket: 'ticket', standbys: [{ node: 2, url: 'http://two' }] }, 1);
  await waitFor(() => expect(nodes).toEqual([]));
  await waitFor(() => expect(standby.take()?.server).toBe('https://site/'));
  expect(opened).toEqual(['https://site/', 'https://site/', 'https://site/']);
});

it('follows the standby of its meeting, but not through the node that serves the session', async () => {
  const replies = [{ node: 2 }, { node: 3, entry: 1 }, { node: 3, entry: 2 }];
  const opened: string[] = [];
  const open = (server: string): SignalingClient => {
    opened.push(server);
    const reply = replies.shift();
    return { request: () => Promise.resolve(reply), close: () => undefined } as unknown as SignalingClient;
  };
  const standby = new Standby('https://site/', open, () => undefined);
  const prefer = (node: number): void => {
    const preferred = { node, url: `https://site/node/${String(node)}` };
    standby.update({ ticket: 'ticket', standbys: [{ node: 2 }, { node: 3 }], preferred }, 1);
  };
  prefer(2);
  await waitUntil(() => standby.answers());
  prefer(3);
  await waitFor(() => expect(standby.take(3)).toBeDefined());
  expect(opened).toEqual(['https://site/node/2/', 'https://site/node/3/', 'https://site/node/3/']);
});

it('prepares media again after a while where that was refused, with longer and longer pauses', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  try {
    const open = (): SignalingClient =>
      ({
        request: () => Promise.resolve({ type: 'standing_by', node: 2 }),
        close: () => undefined,
      }) as unknown as SignalingClient;
    const attempts: number[] = [];
    const refuse = (_: Route, lost: () => void): PreparedPeer => {
      attempts.push(performance.now());
      queueMicrotask(lost);
      return { wasConnected: false, close: () => undefined } as unknown as PreparedPeer;
    };
    const standby = new Standby('https://site/', open, () => undefined, refuse);
    standby.update({ ticket: 'ticket', standbys: [{ node: 2, url: 'https://two' }] }, 1);
    await vi.advanceTimersByTimeAsync(120_000);
    standby.close();
    const pauses = attempts.slice(1).map((at, index) => Math.round((at - (attempts[index] ?? 0)) / 1000));
    expect(pauses).toEqual([30, 60]);
  } finally {
    vi.useRealTimers();
  }
});
