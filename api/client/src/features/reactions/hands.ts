// Raised hands, and the participants in the spotlight. Pure.
import type { Member } from '../../protocol/messages';
import type { Participants } from '../participants/roster';

/** The participants with a raised hand, in the order in which they raised it. */
export function raisedHands(participants: Participants): Member[] {
  return inOrderOf('hand_raised_at', participants);
}

/** The participants in the spotlight, in the order in which they were added. */
export function spotlights(participants: Participants): Member[] {
  return inOrderOf('spotlighted_at', participants);
}

/** The participants for whom this timestamp is set, earliest first. */
function inOrderOf(time: 'hand_raised_at' | 'spotlighted_at', participants: Participants): Member[] {
  const found = [...participants.values()].filter((member) => member[time] !== undefined);
  // Parsing in the comparator would take too long with a thousand hands.
  const keyed = found.map((member) => ({ member, key: `${Date.parse(member[time] ?? '')} ${member.id}` }));
  return keyed.sort((one, other) => (one.key < other.key ? -1 : 1)).map(({ member }) => member);
}
