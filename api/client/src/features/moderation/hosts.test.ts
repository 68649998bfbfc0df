import { expect, it } from 'vitest';

import type { Member } from '../../protocol/messages';
import { participantsOf } from '../participants/roster';
import { isPermitted, OPEN_SETTINGS, roleChanges } from './hosts';

const member = (id: string, role: string, acting_host = false): Member => ({
  id,
  name: id,
  role,
  tracks: [],
  ...(acting_host ? { acting_host } : {}),
});

it('tells everyone who hosts the meeting now', () => {
  const changes = (before: Member[], now: Member[]): string[] =>
    roleChanges(participantsOf(before), participantsOf(now)).map((change) => `${change.member.id} ${change.now}`);
  const [ada, bob, cyd] = [member('ada', 'host'), member('bob', 'attendee'), member('cyd', 'co_host')];
  expect(changes([ada, bob], [ada, bob, cyd]), 'who joins has a role already').toEqual([]);
  expect(changes([ada, bob], [member('bob', 'co_host', true)])).toEqual(['bob acting_host']);
  expect(changes([cyd], [member('cyd', 'co_host', true)])).toEqual(['cyd acting_host']);
  expect(changes([member('bob', 'co_host', true)], [ada, bob])).toEqual(['bob returned']);
  expect(changes([member('bob', 'co_host', true)], [member('bob', 'host')])).toEqual(['bob host']);
  expect(changes([bob], [member('bob', 'co_host')])).toEqual(['bob co_host']);
  expect(changes([bob], [member('bob', 'presenter')])).toEqual([]);
  expect(changes([ada], [member('ada', 'attendee')])).toEqual(['ada none']);
});

it('knows what the hosts let participants do', () => {
  const settings = { ...OPEN_SETTINGS, denied: ['unmute' as const], disabled: ['chat' as const] };
  const who = [
    member('ada', 'host'),
    member('bob', 'presenter'),
    member('cyd', 'attendee'),
    { ...member('dan', 'attendee'), may_unmute: true },
    undefined,
  ];
  const may = (permission: 'unmute' | 'chat' | 'react'): boolean[] =>
    who.map((one) => isPermitted(permission, settings, one));
  expect(may('unmute')).toEqual([true, true, false, true, false]);
  expect(may('chat'), 'the meeting has no chat').toEqual([false, false, false, false, false]);
  expect(may('react')).toEqual([true, true, true, true, true]);
});

it.each([
  [{}, []],
  [{ stage: 'invited' }, []],
  [{ stage: 'accepted' }, ['unmute', 'camera']],
  [{ may_use_camera: true }, ['camera']],
  [{ breakout_room: 'room_1' }, ['unmute']],
] as const)('makes an exception for an attendee with %j', (fields, permitted) => {
  const denied = ['unmute', 'camera', 'share_screen', 'see_attendees'] as const;
  const attendee = { ...member('ada', 'attendee'), ...fields };
  expect(denied.filter((one) => isPermitted(one, { ...OPEN_SETTINGS, denied: [...denied] }, attendee))).toEqual(
    permitted,
  );
});
