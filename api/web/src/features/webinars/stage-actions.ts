// A host's menu entry that brings an attendee on stage, or back.
import type { Member } from '@plenary/client';

import type { MenuAction } from '../../ui/menu-item';
import { webinarText as words } from './en-live';
import type { WebinarState } from './webinar.svelte';

export function stageActions(webinar: WebinarState, { id, role, stage, telephone }: Member): MenuAction[] {
  const remove = (): Promise<void> => webinar.remove(id);
  // The stage outlasts the webinar if a host changes the permissions, so it can always be ended.
  if (stage === 'invited') return [{ name: 'withdraw-invitation', label: words.withdraw, icon: 'close', run: remove }];
  if (stage === 'accepted') return [{ name: 'send-to-audience', label: words.sendBack, icon: 'down', run: remove }];
  // A caller can't accept an invitation.
  if (!webinar.hasStage || role !== 'attendee' || telephone === true) return [];
  return [{ name: 'invite-to-stage', label: words.invite, icon: 'up', run: () => webinar.invite(id) }];
}
