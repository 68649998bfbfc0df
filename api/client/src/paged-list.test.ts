import { beforeEach, expect, it } from 'vitest';

import { PagedList, type Page } from './paged-list';
import { waitFor } from './testing/wait';

interface Item {
  id: string;
  from: 'node' | 'page' | 'push';
}

/** The server's items, served in pages of two. */
let stored: string[];
let requests: string[];
/** Answers the pending request. */
let answer: () => void;
let isSlow: boolean;
let list: PagedList<Item>;

async function load(query: string): Promise<Page<Item>> {
  requests.push(query.replace('limit=50', '').replace('&cursor=', ''));
  const from = requests.at(-1) === '' ? 0 : Number(requests.at(-1));
  const page = stored.slice(from, from + 2);
  if (isSlow) await new Promise<void>((resolve) => (answer = resolve));
  return {
    items: page.map((id) => ({ id, from: 'page' })),
    next: from + 2 < stored.length ? String(from + 2) : undefined,
  };
}

const latest = (...ids: string[]): Item[] => ids.map((id) => ({ id, from: 'node' }));
const shown = (): string[] => list.items.map(({ id, from }) => `${id} from ${from}`).sort();

beforeEach(() => {
  [stored, requests, isSlow] = [['a', 'b', 'c', 'd', 'e', 'f'], [], false];
  list = new PagedList(load, () => undefined);
});

it('loads pages until there is something new', async () => {
  list.reset(latest('a', 'b'), true);
  await list.loadMore();
  expect(requests).toEqual(['', '2']);
  expect(shown()).toEqual(['a from node', 'b from node', 'c from page', 'd from page']);
  expect(list.hasMore).toBe(true);
  await list.loadAll();
  expect(requests).toEqual(['', '2', '4']);
  expect([list.items.length, list.hasMore]).toEqual([6, false]);
});

it('keeps what was loaded when another node sends the latest items, and learns what has changed meanwhile', async () => {
  list.reset(latest('a'), true);
  await list.loadAll();
  stored = ['a', 'b', 'd', 'e', 'f'];
  list.reset(latest('a'), true);
  expect(list.items).toHaveLength(6);
  await waitFor(() =>
    expect(shown()).toEqual(['a from node', 'b from page', 'd from page', 'e from page', 'f from page']),
  );
  expect(list.hasMore).toBe(false);
  list.reset(latest('a'), false);
  expect(shown(), 'the node has sent all that we may see').toEqual(['a from node']);
});

it('begins anew when we join another node while a page is on its way', async () => {
  isSlow = true;
  list.reset(latest('a'), true);
  const loaded = list.loadMore();
  isSlow = false;
  list.reset(latest('a'), true);
  answer();
  await loaded;
  expect(requests).toEqual(['', '']);
  expect(shown()).toEqual(['a from node', 'b from page']);
});

it('does not bring back what was deleted while a page was on its way', async () => {
  isSlow = true;
  list.reset(latest('a', 'b'), true);
  const loaded = list.loadMore();
  list.delete('b');
  isSlow = false;
  answer();
  await loaded;
  expect(shown()).toEqual(['a from node', 'c from page', 'd from page']);
});

it('knows what has changed while a page was on its way', async () => {
  isSlow = true;
  list.reset(latest('a'), true);
  const loaded = list.loadMore();
  list.update('b', { from: 'push' });
  answer();
  await loaded;
  expect(shown()).toEqual(['a from node', 'b from push']);
});

it('finds what has moved to an earlier page', async () => {
  list.reset(latest('a', 'b'), true);
  await list.loadMore();
  stored = ['f', 'a', 'b', 'c', 'd', 'e'];
  list.update('f', { from: 'push' });
  await list.loadMore();
  expect(requests).toEqual(['', '2', '']);
  expect(list.get('f')).toEqual({ id: 'f', from: 'push' });
});

it('finds what has moved to an earlier page while the last one was on its way', async () => {
  stored = ['a', 'b', 'c', 'd'];
  list.reset(latest('a'), true);
  await list.loadMore();
  [stored, isSlow] = [['d', 'a', 'b', 'c'], true];
  const loaded = list.loadMore();
  list.update('d', { from: 'push' });
  isSlow = false;
  answer();
  await loaded;
  expect([list.items.map(({ id }) => id), list.hasMore]).toEqual([['a', 'b', 'c'], true]);
  await list.loadAll();
  expect([list.items.map(({ id }) => id), list.hasMore]).toEqual([['a', 'b', 'c', 'd'], false]);
});
