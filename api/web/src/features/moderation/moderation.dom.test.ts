import { screen, within } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import { FakeTrack } from '../../../../client/src/testing/fake-track';
import { joinAs, MEETING, push, setMember, setSettings } from '../../testing/call';
import { click, clickRole, fill, hasFocus, isGone, press, shows, textsOf, user } from '../../testing/page';
import { server } from '../../testing/server';
import * as knock from './knock';

const pushWaiting = (...names: string[]) =>
  push({ type: 'waiting_room', people: names.map((name) => ({ id: name.toLowerCase(), name })) });
const menuOf = (name: string) =>
  within(screen.getByTestId('people-list')).getByRole('button', { name: new RegExp(name, 'u') });

it('tells a host who waits, and lets them admit, deny and write', async () => {
  const playKnock = vi.spyOn(knock, 'playKnock').mockReturnValue();
  await joinAs('host');
  await pushWaiting('Bob');
  await shows('knocking', 'Bob');
  expect(document.title).toBe('(1) Weekly – Plenary');
  expect(playKnock).toHaveBeenCalledOnce();
  await click('admit', 'deny');
  for (const decision of ['admit', 'deny'])
    expect(await server.received(`POST ${MEETING}/waiting-room/${decision}`)).toEqual({ participant_ids: ['bob'] });

  await clickRole('button', 'People (1 new)');
  await press('write-to-waiting', 'Soon{Enter}');
  expect(await server.received(`PUT ${MEETING}/waiting-room/message`)).toEqual({ message: 'Soon' });
  await click('close-panel');
  await pushWaiting();
  await isGone('knocking');
});

it('sends the changes that a host makes in the host controls', async () => {
  await joinAs('host');
  await user.keyboard('k');
  for (const [control, change] of Object.entries({
    'permit-chat': { attendee_permissions: { chat: false } },
    'permit-unmute': { attendee_permissions: { unmute: false } },
    'use-waiting-room': { waiting_room_enabled: true },
    lock: { locked: true },
  })) {
    await click(control);
    expect(await server.received(`PATCH ${MEETING}`)).toEqual(change);
  }
  await click('mute-all');
  expect(await server.received(`POST ${MEETING}/participants/mute`)).toEqual({ source: 'microphone' });
});

it('tells a muted attendee why they cannot unmute', async () => {
  await joinAs('attendee');
  await push({ type: 'mute', source: 'microphone', muted: true });
  await shows('asked', 'The host muted you');
  await setSettings({ denied: ['unmute'] });
  await shows('asked', "The host doesn't let attendees unmute");
  await click('dismiss');
  await isGone('asked');
  expect(screen.getByTestId('mic').getAttribute('aria-disabled')).toBe('true');
  await user.keyboard('{Control>}d{/Control}');
  await shows('notices', 'Raise your hand to ask');
});

it('keeps sharing a screen whose sound a host has muted, and restores the sound with the microphone', async () => {
  const { devices, meeting } = await joinAs('attendee');
  const [video, audio] = [0, 1].map(() => ({ stop: vi.fn() }) as unknown as MediaStreamTrack);
  Object.assign(devices.screen, { video, audio });
  const publish = vi.spyOn(meeting, 'publish').mockResolvedValue(undefined);
  vi.spyOn(devices.media, 'setMic').mockResolvedValue();
  await push({ type: 'mute', source: 'screen_audio', muted: true });
  await shows('asked', 'The host muted you');
  await devices.publish();
  expect(publish.mock.calls).toEqual([
    ['screen', video, { muted: false }],
    ['screen_audio', audio, { muted: true }],
  ]);
  await devices.setMic(true);
  await devices.publish();
  expect(publish).toHaveBeenLastCalledWith('screen_audio', audio, { muted: false });
});

it('finds a person regardless of accents and case, and asks before it removes them', async () => {
  await joinAs('host');
  await setMember('Cyd');
  await click('open-people');
  await fill({ 'search-people': 'CÝD' });
  expect(textsOf('people-list', '[data-testid=person-name]')).toEqual(['Cyd']);
  menuOf('Cyd').focus();
  await user.keyboard('{Enter}');
  expect(document.activeElement?.getAttribute('role')).toBe('menuitem');
  await user.keyboard('{Escape}');
  await hasFocus('menu');
  await user.keyboard('{Enter}');
  await click('action-remove');
  server.checkNothingElse();
  await click('confirm');
  expect(await server.received(`DELETE ${MEETING}/participants`)).toMatchObject({
    participant_ids: ['cyd'],
    block: false,
  });
});

it("sends what a host chooses in a person's menu", async () => {
  await joinAs('host');
  await click('open-people');
  for (const [action, keys, route, body] of [
    [
      'ask-microphone',
      '',
      `POST ${MEETING}/participants/ask-to-unmute`,
      { participant_ids: ['ada'], source: 'microphone' },
    ],
    ['spotlight', '', `PUT ${MEETING}/participants/ada/spotlight`, {}],
    ['move-to-waiting-room', '', `POST ${MEETING}/waiting-room/move`, { participant_ids: ['ada'] }],
    ['make-co_host', '', `PATCH ${MEETING}/participants/ada/role`, { new_role: 'co_host' }],
    ['rename', 'Eve{Enter}', `PATCH ${MEETING}/participants/ada`, { name: 'Eve' }],
    ['block', '{Enter}', `DELETE ${MEETING}/participants`, { participant_ids: ['ada'], block: true, reason: '' }],
  ] as const) {
    await user.click(menuOf('Ada'));
    await press(`action-${action}`, `{Enter}${keys}`);
    expect(await server.received(route)).toEqual(body);
  }
});

it('offers the waiting room when a host blocks a guest, unless it is on', async () => {
  await joinAs('host');
  await setMember('Gus', { guest: true });
  await click('open-people');
  await user.click(menuOf('Gus'));
  await click('action-block', 'option', 'confirm');
  expect(await server.received(`PATCH ${MEETING}`)).toEqual({ waiting_room_enabled: true });
  expect(await server.received(`DELETE ${MEETING}/participants`)).toMatchObject({ block: true });

  await setSettings({ waiting_room: true });
  await user.click(menuOf('Gus'));
  await click('action-block');
  await hasFocus('confirm');
  expect(screen.queryByTestId('option')).toBeNull();
});

it('announces the acting host, and the return of the host', async () => {
  await joinAs('attendee');
  await setMember('Ada', { role: 'co_host', acting_host: true });
  await shows('notices', 'Ada is the acting host');
  expect(textsOf('role')).toEqual(['Co-host']);
  await setMember('Bob', { role: 'host' });
  await setMember('Ada');
  await shows('notices', 'The host is back');
  expect(textsOf('role')).toEqual(['Host']);
});

it('does not offer an acting host what only regular hosts may do', async () => {
  await joinAs('attendee');
  await setSettings({ waiting_room: true });
  await setMember('Me', { role: 'co_host', acting_host: true });
  await shows('notices', "You're the acting host");
  await push({
    type: 'polls',
    polls: [
      {
        id: 'poll_1',
        question: 'Lunch?',
        options: [],
        kind: 'single',
        anonymous: false,
        results_for: 'hosts',
        status: 'open',
      },
    ],
  });
  await user.keyboard('a');
  await screen.findByTestId('close-poll');
  expect(textsOf('panel-menu'), 'the menu with the downloads').toEqual([]);
  await user.keyboard('k');
  screen.getByRole('switch', { name: 'Waiting room', checked: true });
  expect(screen.getByTestId('use-waiting-room').matches(':disabled, [aria-disabled=true]')).toBe(true);
});

it("doesn't offer a guest the roles that the policy forbids", async () => {
  await joinAs('host');
  await setMember('Cyd', { unverified: true });
  await click('open-people');
  await user.click(menuOf('Cyd'));
  const offered = () => ['host', 'co_host', 'presenter'].map((role) => textsOf(`action-make-${role}`).length);
  await shows('action-make-co_host', 'Make co-host');
  await user.keyboard('{Escape}');
  await setSettings({ policy: { rights: ['host'], locked: [], guests_cannot_host: true } });
  await user.click(menuOf('Cyd'));
  await shows('action-make-presenter', 'Make presenter');
  expect(offered()).toEqual([0, 0, 1]);
});

it('mutes people on entry, and keeps what the policy has locked', async () => {
  const call = await joinAs('host');
  await setSettings({ denied: ['rename'], policy: { rights: ['host'], locked: ['attendee_permissions.rename'] } });
  call.openPanel = 'host';
  await click('permit-rename', 'permit-join_unmuted');
  expect(await server.received(`PATCH ${MEETING}`)).toEqual({ attendee_permissions: { join_unmuted: false } });
  await setSettings({ denied: ['unmute'] });
  await click('permit-join_unmuted');
  expect(screen.getByTestId<HTMLInputElement>('permit-join_unmuted').checked).toBe(true);
});

it('removes the notice of a mute after a while, but keeps a request to unmute', async () => {
  await joinAs('attendee');
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  for (const muted of [true, false]) {
    await push({ type: 'mute', source: 'microphone', muted });
    expect(textsOf('asked')).toHaveLength(1);
    await vi.advanceTimersByTimeAsync(8000);
    expect(textsOf('asked')).toHaveLength(muted ? 0 : 1);
  }
  vi.useRealTimers();
});

it('removes a request to unmute when the user does so', async () => {
  const { devices } = await joinAs('attendee');
  await push({ type: 'mute', source: 'microphone', muted: false });
  await shows('asked', 'asking you to unmute');
  Object.assign(devices.media, { microphone: new FakeTrack('audio').asTrack(), micOn: true });
  await isGone('asked');
});

it('removes a request to unmute when the permission is withdrawn', async () => {
  await joinAs('attendee');
  await push({ type: 'mute', source: 'microphone', muted: false });
  await shows('asked', 'asking you to unmute');
  await setSettings({ denied: ['unmute'] });
  await isGone('asked');
});

it("doesn't tell a host that the host is away", async () => {
  const { notices } = await joinAs('host');
  const show = vi.spyOn(notices, 'show');
  await setMember('Ada', { role: 'co_host', acting_host: true });
  expect(show).not.toHaveBeenCalled();
});

it('lists a long waiting room in parts, and admits all of it', async () => {
  const call = await joinAs('host');
  call.moderation.sound = false;
  await pushWaiting(...Array.from({ length: 30 }, (_, number) => `Student${number}`));
  call.openPanel = 'people';
  await shows('more-waiting', 'and 10 more');
  expect(textsOf('waiting-room', 'li')).toHaveLength(20);
  await click('admit-all');
  expect(await server.received(`POST ${MEETING}/waiting-room/admit`)).toHaveProperty('participant_ids.length', 30);
  await click('more-waiting');
  expect(textsOf('waiting-room', 'li')).toHaveLength(30);
});
