// Turns errors into user-facing messages, by their code. The server's own messages are meant for developers.
import { text } from '../text';

/** The fields common to REST errors, signalling errors and close reasons. */
interface Coded {
  code?: string;
  message: string;
}

/** The prefix of the server's message when a host gave a reason for a removal. */
const REMOVED_BECAUSE = 'a host removed you from the meeting: ';

/** The codes for which only the server's message says which limit was reached and who can raise it. */
const LIMITS = ['MEMORY_LOW', 'QUOTA_REACHED'];

/** The message for an error. If its code has no text, shows the server's or browser's message. */
export function errorMessage(error: unknown): string {
  const { code = '', message } = error as Coded;
  if (code === 'removed' && message.startsWith(REMOVED_BECAUSE))
    return text.removedBecause(message.slice(REMOVED_BECAUSE.length));
  if (LIMITS.includes(code)) return text.limitReached(message);
  return (text.errors as Partial<Record<string, string>>)[code] ?? text.unknownError(message);
}

/** The error message for an action during a call, where some codes have a different meaning than before joining. */
export function callErrorMessage(error: unknown): string {
  const { code = '' } = error as Partial<Coded>;
  return (text.callErrors as Partial<Record<string, string>>)[code] ?? errorMessage(error);
}

/** Ignores a failure that the next request or a reconnect will repair. Rethrows anything that is not an `Error`. */
export function ignoreFailedRequest(error: unknown): void {
  if (!(error instanceof Error)) throw error;
}
