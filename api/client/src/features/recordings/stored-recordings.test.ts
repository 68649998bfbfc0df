import { expect, it } from 'vitest';

import { Api } from '../../rest/api';
import { StoredRecordings } from './stored-recordings';

it('asks for the composite unless it is told not to, and sends only the times of cuts', async () => {
  const sent: string[] = [];
  const fetch = (url: string, { body }: RequestInit = {}): Promise<Response> => {
    sent.push([url.replace('/api/meeting/m1/recordings', ''), body].join(' ').trim());
    return Promise.resolve(
      Response.json({ success: true, data: { recordings: [], unreadable: ['r2'] }, next_cursor: 'c2' }),
    );
  };
  const recordings = new StoredRecordings(new Api('/', { fetch }), 'm1');
  const cut = { start_ms: 1, end_ms: 2, deleted: false };
  await recordings.list();
  await recordings.list({ compose: false });
  await recordings.read('r1', { compose: false });
  await recordings.playback('r1');
  await recordings.playback('r1', { uncut: true });
  await recordings.purge('r1', [cut]);
  expect(await recordings.search('a&b', { cursor: 'c1' })).toEqual({ items: [], next: 'c2', isIncomplete: true });
  expect(sent).toEqual([
    '',
    '?compose=false',
    '/r1?compose=false',
    '/r1/playback',
    '/r1/playback?uncut=true',
    '/r1/purge {"cuts":[{"start_ms":1,"end_ms":2}]}',
    '/search?q=a%26b&cursor=c1',
  ]);
});

it('lets guests watch for longer than their token is valid', async () => {
  const sent: { url: string; method: string | undefined; token: string | undefined }[] = [];
  const fetch = (url: string, { method, headers }: RequestInit = {}): Promise<Response> => {
    sent.push({ url, method, token: (headers as Record<string, string>)['authorization'] });
    return Promise.resolve(
      new Response(JSON.stringify({ success: true, data: { id: 'r1', access_token: 'newer', lines: [] } })),
    );
  };
  const api = new Api('/', { fetch });
  api.roomToken = 'older';
  const recordings = new StoredRecordings(api, 'm1');
  await expect(recordings.read('r1')).resolves.toMatchObject({ id: 'r1' });
  await recordings.transcript('r1');
  expect(sent).toEqual([
    { url: '/api/meeting/m1/recordings/r1', method: 'GET', token: 'Bearer older' },
    { url: '/api/meeting/m1/recordings/r1/transcript', method: 'GET', token: 'Bearer newer' },
  ]);
});
