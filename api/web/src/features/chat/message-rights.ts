// The user's permitted actions on a chat message.
import type { ChatEntry } from '@plenary/client';

import type { Permissions } from '../moderation/permissions.svelte';
import type { Roster } from '../participants/roster.svelte';

export interface MessageRights {
  react: boolean;
  reply: boolean;
  edit: boolean;
  delete: boolean;
}

export function rightsFor(
  { selfId }: Pick<Roster, 'selfId'>,
  permissions: Pick<Permissions, 'denial' | 'moderates' | 'settings'>,
  { participant_id, to, timestamp }: ChatEntry,
): MessageRights {
  const isOwn = participant_id === selfId;
  const writes = permissions.denial('chat') === undefined;
  return {
    react: !permissions.settings.disabled.includes('chat') && permissions.denial('react') === undefined,
    reply: writes,
    edit: writes && isOwn,
    // Users can delete their own messages even after losing the chat permission.
    delete: isOwn || (to === undefined && permissions.moderates(timestamp)),
  };
}
