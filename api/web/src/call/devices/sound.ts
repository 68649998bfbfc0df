// Which of a user's two devices has the microphone and the speakers. Only one has them, so that there is no echo. Pure.
import { firstDeviceOf, otherDeviceOf, type Member, type Participants } from '@plenary/client';

/** A device takes the sound by setting its attribute `sound` above that of the other. */
export const claimOf = ({ attributes }: Member): number => Number(attributes?.['sound']) || 0;

/** The user's other device, if it is in the room. */
export function partnerOf(self: Member, participants: Participants): Member | undefined {
  const other = participants.get(otherDeviceOf(self) ?? '');
  return other && (firstDeviceOf(other) === self.id || firstDeviceOf(self) === other.id) ? other : undefined;
}

export function hasSound(self: Member, other: Member): boolean {
  const lead = claimOf(self) - claimOf(other);
  return lead === 0 ? firstDeviceOf(self) === undefined : lead > 0;
}
