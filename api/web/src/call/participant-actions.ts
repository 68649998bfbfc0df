// The entries of a participant's menu, in the people panel and on their tile.
import type { Member } from '@plenary/client';

import { hostActions, ownActions } from '../features/moderation/host-actions';
import { text } from '../text';
import { inGroup, type MenuAction } from '../ui/menu-item';
import type { Call } from './call.svelte';
import { viewActions } from './stage/view-actions';

/** The actions that are currently allowed, in menu order. */
export function actionsFor(call: Call, member: Member): MenuAction[] {
  return [
    ...messageActions(call, member),
    ...inGroup(text.menu.groups.view, viewActions(call, member)),
    ...ownActions(call, member),
    ...hostActions(call, member),
  ];
}

function messageActions(call: Call, { id }: Member): MenuAction[] {
  if (id === call.roster.selfId || call.permissions.denial('chat') !== undefined) return [];
  return [{ name: 'message', label: text.chat.messagePrivately, icon: 'chat', run: () => call.chat.writeTo(id) }];
}
