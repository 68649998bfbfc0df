// The token from a registration's confirmation link. The page takes it out of the address, so the tab keeps it for a reload.
import { confirmationIn } from '../../rest/link';
import { inTab } from '../../storage/store';

const PREFIX = 'plenary.confirmation.';
const PENDING = 'plenary.pending.';

/** Any other link to the meeting replaces the token. */
export function rememberConfirmation(meeting: string, hash: string): string | undefined {
  if (hash === '') return inTab.get(PREFIX + meeting);
  const token = confirmationIn(hash);
  forgetConfirmation(meeting);
  inTab.set(PREFIX + meeting, token);
  return token;
}

export function forgetConfirmation(meeting: string): void {
  inTab.removeIf((key) => [PREFIX + meeting, PENDING + meeting].includes(key));
}

/** The registration is confirmed and waits for approval, so a reload asks for its status with the same token. */
export function markPending(meeting: string): void {
  inTab.set(PENDING + meeting, 'yes');
}

export function isPending(meeting: string): boolean {
  return inTab.get(PENDING + meeting) !== undefined;
}
