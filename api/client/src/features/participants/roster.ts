// The participants of the meeting. Pure.
import type { Member, RosterPush, SourceName } from '../../protocol/messages';

/** Participants by id, in join order. */
export type Participants = ReadonlyMap<string, Member>;

export interface Roster {
  /** The revision of the server's directory that this roster reflects. */
  readonly revision: number;
  readonly participants: Participants;
  /** The number of participants, if some are left out. */
  readonly total?: number | undefined;
}

export const EMPTY_ROSTER: Roster = { revision: 0, participants: new Map() };

export function participantsOf(members: readonly Member[]): Participants {
  return new Map(members.filter(hasValidId).map((member) => [member.id, member]));
}

/** Encryption relies on ids being strings, and doesn't trust the node that sends them. */
function hasValidId({ id }: { id: unknown }): boolean {
  return typeof id === 'string';
}

/** The people in the same room as a participant. Viewers are in the main room. */
export function roommatesOf(everyone: Participants, participant: string | undefined): Participants {
  const room = everyone.get(participant ?? '')?.breakout_room;
  const isHere = ([, member]: [string, Member]): boolean => member.breakout_room === room;
  const all = [...everyone];
  return all.every(isHere) ? everyone : new Map(all.filter(isHere));
}

/** Applies a push to the roster, unless the push is outdated. */
export function applyRoster(roster: Roster, push: RosterPush): Roster {
  if (push.revision < roster.revision && push.reset !== true) return roster;
  const participants = new Map(push.reset === true ? [] : roster.participants);
  for (const change of push.changes) {
    switch (change.change) {
      case 'set':
        if (hasValidId(change.member)) participants.set(change.member.id, change.member);
        break;
      case 'left':
        participants.delete(change.id);
        break;
    }
  }
  return { revision: push.revision, participants, total: push.total };
}

export function hasTrack(member: Member, source: SourceName): boolean {
  return member.tracks.some((track) => track.source === source);
}

/** Whether the participant publishes no microphone, or a muted one. */
export function isMuted(member: Member): boolean {
  return !member.tracks.some((track) => track.source === 'microphone' && track.muted !== true);
}

/** For a second device, the participant id of its user's first device. */
export function firstDeviceOf(member: Member | undefined): string | undefined {
  return member?.attributes?.['plenary.first_device'];
}

/** The participant id of the same user's other device, whether first or second. That device may have left. */
export function otherDeviceOf(member: Member | undefined): string | undefined {
  return firstDeviceOf(member) ?? member?.attributes?.['plenary.second_device'];
}
