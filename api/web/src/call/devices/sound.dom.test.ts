import type { Member, ReceivedSlot, ReceivedStream } from '@plenary/client';
import { waitFor } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { joinAs, push, setMember, setSettings } from '../../testing/call';
import { click, isGone, shows, textsOf } from '../../testing/page';
import type { Call } from '../call.svelte';

const first = (attributes = {}): Partial<Member> => ({
  attributes: { 'plenary.second_device': 'phone', ...attributes },
});
const second = (of: string, attributes = {}): Partial<Member> => ({
  attributes: { 'plenary.first_device': of, ...attributes },
});

/** Whose sound the page plays, of Ada's and the phone's. */
function heard(call: Call): string[] {
  const people = ['ada', 'phone'];
  call.slots = people.map((participant) => ({ key: participant, shown: { participant } }) as ReceivedSlot);
  return people.filter((key) => call.sound.plays({ key, audible: true } as ReceivedStream));
}

async function joinTwice(): Promise<Call> {
  const call = await joinAs('presenter');
  await setMember('Me', { role: 'presenter', ...first() });
  await setMember('Me', { id: 'phone', ...second('me') });
  return call;
}

it('keeps the sound on the first device, which never plays the second', async () => {
  const call = await joinTwice();
  expect(heard(call)).toEqual(['ada']);
  expect(textsOf('other-device')).toEqual([]);
  expect(call.tiles.map(({ key }) => key)).toEqual(['ada/camera', 'me/camera']);
  call.openPanel = 'people';
  await shows('people-list', 'Me, second device');
  expect(textsOf('people-list').join()).not.toContain('(2)');
});

it('falls silent when the other device takes the sound, and plays again when it leaves', async () => {
  const call = await joinTwice();
  call.devices.media.micOn = true;
  await setMember('Me', { id: 'phone', ...second('me', { sound: '1' }) });
  await shows('other-device', 'Sound is on your other device.');
  expect([heard(call), call.devices.media.micOn]).toEqual([[], false]);
  await push({ type: 'roster', revision: 99, changes: [{ change: 'left', id: 'phone' }] });
  await isGone('other-device');
  expect([call.sound.isHere, call.devices.media.micOn]).toEqual([true, false]);
});

it('takes the sound by the button or by unmuting, and stays muted if that fails', async () => {
  const call = await joinTwice();
  const setAttributes = vi.spyOn(call.meeting, 'setAttributes').mockResolvedValue();
  await setMember('Me', { id: 'phone', ...second('me', { sound: '4' }) });
  await click('take-sound');
  expect(setAttributes.mock.calls).toEqual([[{ sound: '5' }]]);
  setAttributes.mockRejectedValue(new Error('offline'));
  const setMic = vi.spyOn(call.devices.media, 'setMic').mockResolvedValue();
  await call.devices.chooseMic(true);
  await waitFor(() => expect(setMic.mock.calls).toEqual([[true], [false]]));
});

it('starts silent as the second device, and stays so when a webinar hides the first', async () => {
  const call = await joinAs('attendee');
  await setMember('Me', second('ada'));
  expect(call.sound.isHere).toBe(false);
  expect(call.interrupted?.participant).toBe('ada');
  await setSettings({ denied: ['see_attendees'] });
  await push({ type: 'roster', revision: 99, changes: [{ change: 'left', id: 'ada' }] });
  expect(call.sound.isHere).toBe(false);
});
