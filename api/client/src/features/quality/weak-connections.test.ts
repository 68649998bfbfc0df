import { afterEach, beforeEach, expect, it } from 'vitest';

import { Meeting } from '../../meeting';
import { FakeSocket, fakeFetch, joins } from '../../testing/fake-socket';
import { waitFor } from '../../testing/wait';

const GOOD = { uplink: false, downlink: false, delay: false };
const UPLINK = { ...GOOD, uplink: true };

let meeting: Meeting;

beforeEach(async () => {
  FakeSocket.reset();
  const options = { media: false, WebSocket: FakeSocket, fetch: fakeFetch, token: 'secret-user-token' };
  meeting = new Meeting('http://proxy/m/meeting_1#invitation=secret-invitation', options);
  await meeting.join({ name: 'Secret Name', password: 'secret-password' });
});
afterEach(() => meeting.dispose());

function report(participant: string, weakness: typeof GOOD): void {
  FakeSocket.all[0]?.push({ type: 'connection_quality', changes: [{ participant, ...weakness }] });
}

it('follows the weak connections, and forgets them on another node', async () => {
  const seen: string[] = [];
  meeting.on('weakConnections', (weak) => seen.push([...weak.keys()].join()));
  report('ada', UPLINK);
  report('me', UPLINK);
  report('ada', GOOD);
  expect([...meeting.weakConnections]).toEqual([['me', UPLINK]]);
  FakeSocket.all[0]?.reset();
  await waitFor(() => expect(seen).toEqual(['ada', 'ada,me', 'me', '']));
  expect(joins()).toHaveLength(2);
});

it('writes our own connection into the support file, and no secrets or other people', async () => {
  report('ada', UPLINK);
  report('me', UPLINK);
  FakeSocket.all[0]?.push({ type: 'paused', pictures: [{ participant: 'ada', source: 'camera' }] });
  const file = await (await meeting.supportFile()).text();
  const { events, ...rest } = JSON.parse(file) as { events: { type: string }[] };
  expect(rest).toMatchObject({ meeting: 'meeting_1', participant: 'me' });
  expect(events.filter(({ type }) => type === 'weakness')).toMatchObject([UPLINK]);
  expect(file).not.toMatch(/secret|token|ticket|ada/iu);
});
