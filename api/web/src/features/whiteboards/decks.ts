// Who may add and present slides. A deck of slides is a whiteboard with `slides`.
import type { WhiteboardInfo } from '@plenary/client';

import type { Permissions } from '../moderation/permissions.svelte';

/** Presenting slides is like sharing a screen, so it needs that permission instead of the one to draw. */
export const mayAddSlides = (permissions: Permissions): boolean =>
  !permissions.settings.disabled.includes('whiteboard') && permissions.denial('share_screen') === undefined;

/** An acting host may not, because they would see pages that were never shown. */
export const mayPresent = (deck: WhiteboardInfo, permissions: Permissions, self: string | undefined): boolean =>
  permissions.assignedRole !== 'attendee' ||
  (deck.created_by !== undefined && deck.created_by === self && mayAddSlides(permissions));
