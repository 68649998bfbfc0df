// The warning that goes with a chat message wherever its content appears.
import type { ChatEntry } from '@plenary/client';

import { encryptionText } from './en';

/** Undefined if the whole message was encrypted, or the meeting isn't. */
export function markOf({ encryption, files }: Pick<ChatEntry, 'encryption' | 'files'>): string | undefined {
  if (encryption === 'encrypted') return files.length > 0 ? encryptionText.notes.files : undefined;
  return encryption && encryptionText.messages[encryption];
}
