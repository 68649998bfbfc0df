// Carries a call across a reload of its frame or of the parent page. The frame may have no storage, so the parent
// remembers that there was a call. The parent can forge that, so devices turn on only if the frame's own storage says so.
import { linkSession } from '../../rest/join-link';
import { takeRecentCall, type InterruptedCall } from '../../storage/interrupted-call';

type KeptCall = Omit<InterruptedCall, 'devices'> & { owner: string };

/** The next link may be for another meeting or person. */
const ownerIn = (meeting: string): string => `${meeting}/${linkSession?.participant ?? ''}`;

export function stateToKeep(meeting: string, call: InterruptedCall | undefined): KeptCall | undefined {
  if (call === undefined) return undefined;
  const { name, participant, isSecondDevice = false } = call;
  return { owner: ownerIn(meeting), name, participant, isSecondDevice };
}

export function callToResume(meeting: string, state: unknown): InterruptedCall | undefined {
  const { owner, name = '', participant, isSecondDevice } = (state ?? {}) as Partial<KeptCall>;
  if (owner !== ownerIn(meeting)) return undefined;
  const own = takeRecentCall(meeting);
  if (own && own.participant === participant) return own;
  return { name, participant, isSecondDevice: isSecondDevice === true, devices: undefined };
}
