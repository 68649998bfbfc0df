// The token from a registration's confirmation link. The page takes it out of the address, so the tab keeps it for a reload.
import { confirmationIn } from '../rest/link';
import { inTab } from './store';

const PREFIX = 'plenary.confirmation.';

/** Any other link to the meeting replaces the token. */
export function rememberConfirmation(meeting: string, hash: string): string | undefined {
  if (hash === '') return inTab.get(PREFIX + meeting);
  const token = confirmationIn(hash);
  inTab.set(PREFIX + meeting, token);
  return token;
}

export function forgetConfirmation(meeting: string): void {
  inTab.set(PREFIX + meeting, undefined);
}
