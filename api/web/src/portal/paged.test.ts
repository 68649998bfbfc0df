import { expect, it } from 'vitest';

import { waitFor } from '../../../client/src/testing/wait';
import { type Page, Paged } from './paged.svelte';

function server() {
  const requests: { cursor: string | undefined; resolve: (page: Page<number>) => void; reject: (e: Error) => void }[] =
    [];
  const list = new Paged<number>(
    (cursor) => new Promise((resolve, reject) => requests.push({ cursor, resolve, reject })),
  );
  return { list, requests, settled: () => waitFor(() => expect(list.isLoading).toBe(false)) };
}

it('appends pages, and asks again for a page that has failed', async () => {
  const { list, requests, settled } = server();
  requests[0]?.resolve({ items: [1], next: 'a' });
  await settled();
  void list.more();
  requests[1]?.reject(new Error('down'));
  await settled();
  expect([list.items, list.error]).toEqual([[1], new Error('down')]);
  void list.more();
  requests[2]?.resolve({ items: [2], next: undefined });
  await settled();
  expect([list.items, list.hasMore, list.error]).toEqual([[1, 2], false, undefined]);
  expect(requests.map(({ cursor }) => cursor)).toEqual([undefined, 'a', 'a']);
});

it('ignores a response that a reload has overtaken', async () => {
  const { list, requests } = server();
  const reloaded = list.reload();
  requests[1]?.resolve({ items: [2], next: undefined });
  requests[0]?.resolve({ items: [1], next: 'a' });
  await reloaded;
  expect([list.items, list.hasMore]).toEqual([[2], false]);
});
