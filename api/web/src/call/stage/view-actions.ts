// A participant's menu entries for pinning, spotlight and annotation.
import { canModerate, hasTrack, type Member } from '@plenary/client';

import { whiteboardsText } from '../../features/whiteboards/en';
import { text } from '../../text';
import type { MenuAction } from '../../ui/menu-item';
import type { Call } from '../call.svelte';

export function viewActions(call: Call, member: Member): MenuAction[] {
  const { view } = call;
  const isSharing = hasTrack(member, 'screen') && member.id !== call.roster.selfId;
  const pin = (name: string, tile: string, labels: { pin: string; unpin: string }): MenuAction => {
    const isPinned = view.isPinned(tile);
    return {
      name,
      label: isPinned ? labels.unpin : labels.pin,
      icon: isPinned ? 'unpin' : 'pin',
      run: () => view.togglePin(tile),
    };
  };
  const isShown = member.spotlighted_at !== undefined;
  const spotlight: MenuAction = {
    name: 'spotlight',
    label: isShown ? text.view.endSpotlight : text.view.spotlight,
    icon: 'spotlight',
    run: () => call.moderation.hostControls.setSpotlight(member.id, !isShown),
  };
  // The audience has no tiles, and a spotlight would put someone on stage without asking them.
  if (call.webinar.isInAudience(member)) return [];
  return [
    pin('pin', `${member.id}/camera`, text.view.pinPerson),
    ...(isSharing ? [pin('pin-screen', `${member.id}/screen`, text.view.pinScreen)] : []),
    ...annotations(call, member),
    ...(canModerate(call.roster.self) ? [spotlight] : []),
  ];
}

/** The actions to draw on a participant's shared screen and to delete the drawing. */
function annotations(call: Call, member: Member): MenuAction[] {
  const { start, delete: remove } = whiteboardsText.annotations;
  const { whiteboards } = call;
  if (!hasTrack(member, 'screen') || call.permissions.denial('draw') !== undefined) return [];
  const drawing = whiteboards.annotationOf(member.id);
  const isOurs = canModerate(call.roster.self) || [member.id, drawing?.created_by].includes(call.roster.selfId);
  return [
    { name: 'annotate', label: start, icon: 'edit', run: () => whiteboards.annotate(member.id) },
    ...(drawing !== undefined && isOurs
      ? [
          {
            name: 'delete-annotation',
            label: remove,
            icon: 'delete' as const,
            run: () => whiteboards.client.delete(drawing.id),
          },
        ]
      : []),
  ];
}
