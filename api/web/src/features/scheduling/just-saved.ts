// Tells the details page what the form has just saved. The server stores only a hash of a password, so this is the only
// way for an invitation to contain it.
import { inTab } from '../../storage/store';

export interface JustSaved {
  isNew: boolean;
  /** The number of new invitees. */
  invited: number;
  password?: string;
}

const keyOf = (meeting: string): string => `plenary.saved.${meeting}`;

export function noteSaved(meeting: string, saved: JustSaved): void {
  inTab.setJson(keyOf(meeting), saved);
}

/** Reads the note and deletes it, so that the password doesn't stay in the browser. */
export function takeSaved(meeting: string): JustSaved | undefined {
  const saved = inTab.getJson(keyOf(meeting)) as JustSaved | undefined;
  inTab.set(keyOf(meeting), undefined);
  return saved;
}
