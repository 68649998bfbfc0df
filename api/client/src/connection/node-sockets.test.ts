import { expect, it } from 'vitest';

import { fakeCall, pass, socketsWith } from '../testing/fake-call';
import { FakeSocket } from '../testing/fake-socket';

const to = { node: 3, url: 'http://three' };
const silent = ['ws://two/ws', 'ws://three/ws'];
const lastUrl = (request: string): string | undefined => socketsWith(request).at(-1)?.url;

it('follows a redirect through the site after 250 ms, and does not wait again for standbys and moves', async () => {
  const meeting = fakeCall();
  Object.assign(FakeSocket, { to, silent });
  void meeting.join({ name: 'Me' });
  await pass(250);
  expect([lastUrl('join'), lastUrl('stand_by')]).toEqual(['ws://proxy/node/3/ws', 'ws://proxy/node/2/ws']);
  await pass(3_000);
  expect(FakeSocket.all.filter(({ url, isClosed }) => silent.includes(url) && !isClosed)).toEqual([]);
  socketsWith('join')[1]?.push({ type: 'move', reason: 'overloaded', to });
  await pass(0);
  expect(socketsWith('join')[2]?.url).toBe('ws://proxy/node/3/ws');
});

it('prepares through the site', async () => {
  const meeting = fakeCall();
  Object.assign(FakeSocket, { roomNode: to, silent });
  void meeting.prepare();
  await pass(250);
  expect(lastUrl('offer')).toBe('ws://proxy/node/3/ws');
});

it('prefers own URLs again after one that was only slow', async () => {
  const meeting = fakeCall();
  Object.assign(FakeSocket, { roomNode: to, silent: ['ws://three/ws'] });
  void meeting.prepare();
  await pass(1_000);
  FakeSocket.all[1]?.onopen?.();
  await meeting.join({ name: 'Me' });
  await pass(1_000);
  expect(FakeSocket.all[1]?.isClosed).toBe(true);
  expect(FakeSocket.all.slice(2).map(({ url }) => url)).toEqual(['ws://proxy/node/3/ws', 'ws://two/ws']);
});

it('goes on waiting for the own URL if the site fails', async () => {
  const meeting = fakeCall();
  Object.assign(FakeSocket, { to, silent: [...silent, 'ws://proxy/node/3/ws'] });
  const joined = meeting.join({ name: 'Me' });
  await pass(500);
  FakeSocket.all[2]?.reset();
  FakeSocket.all[1]?.onopen?.();
  await joined;
  expect(lastUrl('join')).toBe('ws://three/ws');
});
