import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { Turns } from './turns.svelte';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

function presenter(send: () => Promise<void>): { turns: Turns; arrives: (page: number) => void } {
  let current = 1;
  const turns = new Turns(() => current, send);
  const arrives = (page: number): void => {
    current = page;
    turns.follow();
  };
  return { turns, arrives };
}

it('stays on the requested page while the news of earlier turns arrives, and then follows others', async () => {
  const { turns, arrives } = presenter(() => Promise.resolve());
  await Promise.all([turns.turn(2), turns.turn(3)]);
  arrives(2);
  expect(turns.page).toBe(3);
  arrives(3);
  arrives(7);
  expect(turns.page).toBe(7);
});

it('returns to the current page after a refusal, which it reports once', async () => {
  const { turns } = presenter(() => Promise.reject(new Error('refused')));
  const requests = [turns.turn(2), turns.turn(3)];
  expect(turns.page).toBe(3);
  expect((await Promise.allSettled(requests)).map(({ status }) => status)).toEqual(['fulfilled', 'rejected']);
  expect(turns.page).toBe(1);
});

it('gives way to a presenter who turned at the same time', async () => {
  const { turns, arrives } = presenter(() => Promise.resolve());
  await turns.turn(2);
  arrives(9);
  vi.runAllTimers();
  expect(turns.page).toBe(9);
});
