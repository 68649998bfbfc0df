import { Api } from '@plenary/client';
import { render, waitFor } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { FakeSocket, joins } from '../../../client/src/testing/fake-socket';
import { DeviceSetup } from '../call/devices/setup';
import { createCall, failOver, joinAs, MEETING, push } from '../testing/call';
import { click, hasFocus, isGone, shows } from '../testing/page';
import { server } from '../testing/server';
import PreJoin from './PreJoin.svelte';

it('shows the queue before the call, and lets the user cancel', async () => {
  const [call, devices] = [createCall('attendee'), new DeviceSetup()];
  vi.spyOn(devices.media, 'open').mockResolvedValue();
  server.respond(`GET ${MEETING}/recordings/notice`, {});
  FakeSocket.slow = { 1: 'join' };
  const page = { meeting: 'meeting_1', preview: undefined, recap: '', suggestedName: 'Me', onended: vi.fn() };
  render(PreJoin, {
    ...page,
    call,
    devices,
    encryption: call.encryption,
    whenLoaded: Promise.resolve(call),
    api: new Api('/'),
  });
  await click('join');
  await server.received(`POST ${MEETING}/join`);
  await waitFor(() => expect(joins()).toHaveLength(1));
  await push({ type: 'queued', ahead: 12 });
  await shows('queued', 'People ahead of you: 12');
  await click('stop-waiting');
  await isGone('queued');
  await hasFocus('join');
});

it('shows the queue during a reconnect', async () => {
  const call = await joinAs('attendee');
  FakeSocket.slow = { 2: 'join' };
  void failOver(call);
  await waitFor(() => expect(joins()).toHaveLength(2));
  await push({ type: 'queued', ahead: 3 });
  await shows('reconnecting', 'The server is busy.');
});

it('blames the server for paused video, with one notice, until the next session', async () => {
  const call = await joinAs('attendee');
  const show = vi.spyOn(call.notices, 'show');
  const pause = () => push({ type: 'paused', pictures: [{ participant: 'ada', source: 'camera' }] });
  for (const busy of [true, false, true]) await push({ type: 'busy', busy });
  await pause();
  await shows('tile', 'Video paused. The server is busy.');
  expect(show.mock.calls).toMatchObject([[{ key: 'server-busy' }]]);
  expect(await (await call.meeting.supportFile()).text()).toContain('server_busy');
  expect(call.meeting.isServerBusy).toBe(true);
  await failOver(call);
  await pause();
  await shows('tile', 'Your connection is slow.');
  expect(call.meeting.isServerBusy).toBe(false);
});
