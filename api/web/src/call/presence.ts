// Finds who has joined and who has left. Pure.
import type { Member, Participants } from '@plenary/client';

/** In a room with more people, someone joins or leaves so often that the notices would only distract. */
export const MAX_PEOPLE = 25;

export interface PresenceChange {
  joined: Member[];
  left: Member[];
}

/**
 * Compares two lists of everyone in the meeting, for the room of the participant `self`. Moves between breakout rooms
 * don't count.
 */
export function presenceChange(before: Participants, now: Participants, self: string | undefined): PresenceChange {
  const room = now.get(self ?? '')?.breakout_room;
  const others = (all: Participants): Member[] =>
    [...all.values()].filter(({ id, breakout_room }) => id !== self && breakout_room === room);
  if (!before.has(self ?? '') || others(now).length >= MAX_PEOPLE) return { joined: [], left: [] };
  return {
    joined: others(now).filter(({ id }) => !before.has(id)),
    left: others(before).filter(({ id }) => !now.has(id)),
  };
}
