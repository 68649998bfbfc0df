import type { Member } from '@plenary/client';
import { screen, waitFor, within } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { FakeTrack } from '../../../../client/src/testing/fake-track';
import type { Call } from '../../call/call.svelte';
import { joinAs, MEETING, push, setMember, setSettings, STARTED_AT } from '../../testing/call';
import { click, isGone, shows, textsOf, user } from '../../testing/page';
import { server } from '../../testing/server';

const stageOf = (id: string): string => `${MEETING}/participants/${id}/stage`;
const tiles = (): unknown[] => screen.queryAllByTestId('tile').map(({ dataset }) => dataset['participant']);

async function joinWebinar(role: string): Promise<Call> {
  const call = await joinAs(role);
  await setSettings({ denied: ['see_attendees', 'unmute', 'camera', 'share_screen'] });
  return call;
}

async function answers(request: string, testid: string): Promise<void> {
  server.respond(request, {});
  await click(testid);
  await server.received(request);
}

it('shows an attendee only the stage, without a count or buttons for devices', async () => {
  await joinWebinar('attendee');
  await shows('stage-empty', 'No one is on stage yet.');
  await setMember('Ada', { role: 'host' });
  await waitFor(() => expect(tiles()).toEqual(['ada']));
  expect([...textsOf('mic'), ...textsOf('camera'), ...textsOf('stage-empty')]).toEqual([]);
  expect(screen.getByTestId('people').dataset['count']).toBeUndefined();
  await click('people');
  await shows('on-stage-list', 'Ada');
  await shows('webinar-privacy', 'only if you write, go on stage, or turn on your microphone or camera');
  expect(textsOf('attendees')).toEqual([]);
});

it('asks for the stage, then for consent, then for the microphone, and closes it afterwards', async () => {
  const call = await joinWebinar('attendee');
  const setMic = vi.spyOn(call.devices.media, 'setMic').mockResolvedValue();
  const release = vi.spyOn(call.devices.media, 'release');
  await setMember('Me', { stage: 'invited' });
  expect(tiles()).toEqual([]);
  await answers(`PUT ${stageOf('me')}`, 'accept-stage');
  call.recordings.isAskedAgain = true;
  await setMember('Me', { stage: 'accepted' });
  await shows('on-stage', "You're on stage.");
  expect([...textsOf('stage-invitation'), ...textsOf('turn-on-microphone')]).toEqual([]);
  expect(tiles()).toEqual(['me']);
  call.recordings.isAskedAgain = false;
  expect(setMic).not.toHaveBeenCalled();
  await click('turn-on-microphone');
  expect(setMic.mock.calls).toEqual([[true]]);

  await answers(`DELETE ${stageOf('me')}`, 'leave-stage');
  expect(release).not.toHaveBeenCalled();
  await setMember('Me');
  await push({ type: 'mute', source: 'microphone', muted: true });
  await shows('notices', "You're back in the audience.");
  expect(release).toHaveBeenCalledOnce();
  expect(call.moderation.muteRequest).toBeUndefined();
});

it('closes the devices of an attendee who returns from a breakout room', async () => {
  const call = await joinWebinar('attendee');
  const release = vi.spyOn(call.devices.media, 'release');
  await setMember('Me', { breakout_room: 'one' });
  await screen.findByTestId('mic');
  await setMember('Me');
  await isGone('mic');
  expect(release).toHaveBeenCalledOnce();
});

it('closes the devices of a presenter who becomes an attendee', async () => {
  const call = await joinWebinar('presenter');
  const release = vi.spyOn(call.devices.media, 'release');
  await setMember('Me');
  expect(release).toHaveBeenCalledOnce();
});

it("closes an attendee's devices when the meeting becomes a webinar, but not while they can use one", async () => {
  const call = await joinAs('attendee');
  const release = vi.spyOn(call.devices.media, 'release');
  await setSettings({ denied: ['see_attendees', 'camera'] });
  expect(release).not.toHaveBeenCalled();
  await setSettings({ denied: ['see_attendees', 'camera', 'unmute'] });
  await setMember('Ada', { role: 'host' });
  expect(release).toHaveBeenCalledOnce();
});

it('lets a host invite a raised hand, and says if the invitation ends without an appearance', async () => {
  await joinWebinar('host');
  const raised: Partial<Member> = { hand_raised_at: STARTED_AT };
  await setMember('Ada', raised);
  await click('people');
  await shows('attendees', 'Attendees (1)');
  await answers(`PUT ${stageOf('ada')}-invitation`, 'invite-hand');
  await setMember('Ada', { ...raised, stage: 'invited' });
  await shows('hands', 'Invited on stage');
  await setMember('Ada', raised);
  await shows('notices', 'The stage invitation for Ada was declined or withdrawn.');
});

it.each([
  [undefined, 'invite-to-stage', `PUT ${stageOf('ada')}-invitation`],
  ['invited', 'withdraw-invitation', `DELETE ${stageOf('ada')}`],
  ['accepted', 'send-to-audience', `DELETE ${stageOf('ada')}`],
] as const)('offers a host the next step for an attendee whose stage is %s', async (stage, action, request) => {
  await joinWebinar('host');
  await setMember('Ada', stage && { stage });
  await click('people');
  await user.click(await within(await screen.findByTestId('panel-people')).findByLabelText('Options for Ada'));
  expect(textsOf('action-spotlight')).toHaveLength(stage === 'accepted' ? 1 : 0);
  await answers(request, `action-${action}`);
});

it("publishes a hidden attendee's camera muted, and unmutes it once the node knows it", async () => {
  const { devices, meeting } = await joinAs('attendee');
  await setSettings({ denied: ['see_attendees'] });
  const [camera, publish] = [new FakeTrack('video').asTrack(), vi.spyOn(meeting, 'publish')];
  Object.assign(devices.media, { cameraOn: false });
  vi.spyOn(devices.media, 'setCamera').mockImplementation(async () => {
    Object.assign(devices.media, { camera, cameraOn: true });
    await devices.publish();
  });
  await devices.chooseCamera(true);
  expect(publish).toHaveBeenLastCalledWith('camera', camera, { muted: true });
  meeting['emit']('published', [{ source: 'camera', muted: true }]);
  expect(publish).toHaveBeenLastCalledWith('camera', camera, { muted: false });
});
