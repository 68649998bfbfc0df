import {
  isPermitted,
  OPEN_SETTINGS,
  type ChatEntry,
  type MeetingSettings,
  type Member,
  type PermissionName,
} from '@plenary/client';
import { expect, it } from 'vitest';

import { rightsFor } from './message-rights';

/** The names of the actions that this role may take on a message. */
function rights(role: string, message: { from: string; to?: string }, settings: Partial<MeetingSettings> = {}): string {
  const self: Member = { id: 'me', name: 'Me', role, tracks: [] };
  const all = { ...OPEN_SETTINGS, ...settings };
  const permissions = {
    settings: all,
    moderates: () => role === 'host',
    denial: (permission: string) => (isPermitted(permission as PermissionName, all, self) ? undefined : 'no'),
  };
  const may = rightsFor({ selfId: 'me' }, permissions, {
    participant_id: message.from,
    to: message.to,
  } as ChatEntry);
  return Object.entries(may)
    .flatMap(([name, isAllowed]) => (isAllowed ? name : []))
    .join();
}

it('offers only what the server accepts', () => {
  expect([rights('attendee', { from: 'me' }), rights('attendee', { from: 'ada' })]).toEqual([
    'react,reply,edit,delete',
    'react,reply',
  ]);
  expect([rights('host', { from: 'ada' }), rights('host', { from: 'ada', to: 'me' })]).toEqual([
    'react,reply,delete',
    'react,reply',
  ]);
});

it('lets people delete their messages without the chat permission', () => {
  const denied = { denied: ['chat' as const] };
  expect([rights('attendee', { from: 'me' }, denied), rights('attendee', { from: 'ada' }, denied)]).toEqual([
    'react,delete',
    'react',
  ]);
  expect(rights('attendee', { from: 'ada' }, { denied: ['chat', 'react'] })).toBe('');
  expect([rights('host', { from: 'me' }, { disabled: ['chat'] }), rights('host', { from: 'ada' }, denied)]).toEqual([
    'delete',
    'react,reply,delete',
  ]);
});
