// Who presents a deck.
import { firstDeviceOf, type WhiteboardInfo } from '@plenary/client';

import type { Roster } from '../participants/roster.svelte';

/** Whether a participant has last shown or turned the deck. A second device presents in the name of the first. */
export function presents({ slides }: WhiteboardInfo, roster: Roster, participant = roster.selfId): boolean {
  const device = roster.participants.get(participant ?? '');
  return slides?.presenter !== undefined && [participant, firstDeviceOf(device)].includes(slides.presenter);
}
