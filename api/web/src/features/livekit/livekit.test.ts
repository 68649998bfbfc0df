import { Api, LiveKitKeys } from '@plenary/client';
import { expect, it } from 'vitest';

import { environmentOf } from './environment';

const listed = { id: 'key_1', name: 'Agents', created_at: '2027-01-31T09:00:00Z' };
const created = { ...listed, secret: 's3cret' };

it('gives an application its three variables', () => {
  expect(environmentOf(created, 'https://meet.example/')).toBe(
    'LIVEKIT_URL=wss://meet.example\nLIVEKIT_API_KEY=key_1\nLIVEKIT_API_SECRET=s3cret',
  );
});

it('keeps the port and the path prefix of a site, and uses no TLS if the site has none', () => {
  expect(environmentOf(created, 'http://localhost:8080/video/')).toContain('LIVEKIT_URL=ws://localhost:8080/video\n');
});

it('creates, lists and revokes keys', async () => {
  const requests: unknown[] = [];
  const fetch = (url: string, { method, body }: RequestInit = {}): Promise<Response> => {
    requests.push([method, url, body]);
    return Promise.resolve(Response.json({ data: method === 'GET' ? [listed] : created }));
  };
  const keys = new LiveKitKeys(new Api('/video/', { fetch }));

  expect(await keys.create('Agents')).toEqual(created);
  expect(await keys.list()).toEqual({ items: [listed], next: undefined });
  await keys.revoke('key_1');
  expect(requests).toEqual([
    ['POST', '/video/api/livekit/keys', '{"name":"Agents"}'],
    ['GET', '/video/api/livekit/keys', undefined],
    ['DELETE', '/video/api/livekit/keys/key_1', '{}'],
  ]);
});
