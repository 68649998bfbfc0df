import { Agenda, Api } from '@plenary/client';
import { expect, test } from 'vitest';

import { waitFor } from '../../../../client/src/testing/wait';
import { HomeLists } from './home.svelte';

test('an open home page asks only what is live, until that changes', async () => {
  const asked: string[] = [];
  let live: object[] = [];
  const fetch = (url: string): Promise<Response> => {
    const path = new URL(url).pathname;
    asked.push(path);
    return Promise.resolve(Response.json({ data: path.endsWith('/live') ? live : [] }));
  };
  const lists = new HomeLists(new Agenda(new Api('https://meet.example/', { fetch })));
  await waitFor(() => expect(lists.recordings.isLoading).toBe(false));
  const askedAfter = async (seconds: number): Promise<number> => {
    asked.length = 0;
    await lists.refresh(Date.now() + seconds * 1000);
    return asked.length;
  };
  expect(await askedAfter(-3600)).toBe(1);
  live = [{ meeting: { id: 'class' } }];
  expect(await askedAfter(0)).toBe(4);
  expect(lists.live.items).toEqual(live);
  expect(await askedAfter(-3600)).toBe(1);
  expect(await askedAfter(61)).toBe(4);
});

test('the upcoming meetings are incomplete for as long as the server says so', async () => {
  let warnings = [{ code: 'incomplete' }];
  const fetch = (): Promise<Response> => Promise.resolve(Response.json({ data: [], warnings }));
  const { upcoming } = new HomeLists(new Agenda(new Api('https://meet.example/', { fetch })));
  await upcoming.reload();
  expect(upcoming.isIncomplete).toBe(true);
  warnings = [{ code: 'unknown_field' }];
  await upcoming.reload();
  expect(upcoming.isIncomplete).toBe(false);
});
