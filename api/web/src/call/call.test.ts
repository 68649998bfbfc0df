import { Api, type Member } from '@plenary/client';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { fakeFetch, FakeSocket, requestsTo } from '../../../client/src/testing/fake-socket';
import { waitFor } from '../../../client/src/testing/wait';
import { EncryptionState } from '../features/encryption/encryption.svelte';
import { toggleAway } from '../features/participants/away';
import { loadPrefs } from '../storage/prefs';
import { Call } from './call.svelte';
import { DeviceSetup } from './devices/setup';

let call: Call;
let revision: number;

beforeEach(async () => {
  FakeSocket.reset();
  revision = 1;
  const stored = new Map<string, string>();
  vi.stubGlobal('localStorage', {
    getItem: (key: string) => stored.get(key) ?? null,
    setItem: (key: string, value: string) => void stored.set(key, value),
  });
  vi.stubGlobal('navigator', { userAgent: '' });
  vi.stubGlobal('WebSocket', FakeSocket);
  call = new Call(
    'http://proxy/m/meeting_1',
    new DeviceSetup(),
    new EncryptionState('meeting_1'),
    new Api('http://proxy/', { fetch: fakeFetch }),
  );
  await call.join('Me', undefined);
});
afterEach(() => {
  call.dispose();
  vi.unstubAllGlobals();
});

/** Pushes a roster update for the local participant. */
function change(more: Partial<Member>): void {
  const member: Member = { id: 'me', name: 'Me', role: 'attendee', tracks: [], ...more };
  FakeSocket.all[0]?.push({ type: 'roster', revision: ++revision, changes: [{ change: 'set', member }] });
}

const attributes = (): unknown[] =>
  requestsTo(1).flatMap((frame) => (frame.type === 'attributes' ? [frame.attributes] : []));

it('keeps only our own choices for the next meeting', async () => {
  const wanted = (): boolean[] => [loadPrefs().micOn, loadPrefs().cameraOn];
  await toggleAway(call.meeting, call.devices);
  expect([call.devices.media.micOn, call.devices.media.cameraOn]).toEqual([false, false]);
  expect(wanted()).toEqual([true, true]);
  await call.devices.setMic(true);
  FakeSocket.all[0]?.push({ type: 'mute', source: 'microphone', muted: true });
  await waitFor(() => expect(call.devices.media.micOn).toBe(false));
  expect(wanted()).toEqual([true, true]);
  await call.devices.chooseCamera(false);
  expect(wanted()).toEqual([true, false]);
  await call.devices.media.open();
  expect([call.devices.media.micOn, call.devices.media.cameraOn]).toEqual([true, false]);
});

it('is no longer away as soon as the microphone or the camera is on, however that came about', async () => {
  for (const turnOn of [
    () => call.devices.setMic(true),
    () => call.devices.chooseMic(true),
    () => call.devices.setCamera(true),
  ]) {
    change({ attributes: { away: 'yes' } });
    await turnOn();
    await waitFor(() => expect(attributes()).toEqual([{ away: null }]));
    for (const socket of FakeSocket.all) socket.received.length = 0;
  }
  change({ attributes: { away: 'yes' } });
  await call.devices.setMic(false);
  expect(attributes()).toEqual([]);
});

it('turns off devices that the meeting disables, and explains why they cannot be turned on', async () => {
  FakeSocket.all[0]?.push({ type: 'settings', locked: false, waiting_room: false, denied: [], disabled: ['video'] });
  await waitFor(() => expect(call.devices.media.cameraOn).toBe(false));
  expect(call.devices.media.micOn).toBe(true);
  await call.devices.chooseCamera(true);
  expect(call.devices.media.cameraOn).toBe(false);
  expect(call.notices.shown.map(({ text }) => text)).toEqual(['Video is turned off for this meeting.']);
  expect(loadPrefs().cameraOn).toBe(true);
});
