// Turns errors into user-facing messages, by their code. The server's own messages are in English and meant for
// developers, so they appear only as technical details.
import { text } from '../text';
import { translated } from '../text/translation';

/** The fields common to REST errors, signalling errors and close reasons. */
interface Coded {
  code?: string;
  message: string;
  limit?: { name: string; max: number } | undefined;
}

/** The prefix of the server's message when a host gave a reason for a removal. */
const REMOVED_BECAUSE = 'a host removed you from the meeting: ';

/** The codes for which only the server's message names the cause, such as a value, a limit or an expiry. */
const DETAILED = [
  'CONFLICT',
  'INVALID_FIELD',
  'INVALID_RESET_LINK',
  'INVITATION_NOT_FOUND',
  'ISSUER_UNAVAILABLE',
  'MEMORY_LOW',
  'NO_ENCODER',
  'PAYLOAD_TOO_LARGE',
  'POLICY_DENIED',
  'QUOTA_REACHED',
  'SIGN_IN_FAILED',
  'UNPROCESSABLE',
  'VALIDATION_FAILED',
];

const MESSAGES: Partial<Record<string, string>> = { ...text.errors };

/** Adds the messages for a feature's error codes. */
export function addErrorTexts(english: Record<string, string>): void {
  Object.assign(MESSAGES, translated('errors', english));
}

/** Adds the server's or the browser's own words to a message. */
export function withDetails(message: string, details: string): string {
  return details === '' ? message : text.withDetails(message, details.replaceAll('`', ''));
}

/** Names a limit that was reached, and the way on. For rare limits, the server's message does that. */
function limitMessage({ name, max }: NonNullable<Coded['limit']>, message: string): string {
  const known = (text.limits as Partial<Record<string, (max: number) => string>>)[name];
  return known?.(max) ?? withDetails(text.limits.other(max), message);
}

/** The message for an error. */
export function errorMessage(error: unknown): string {
  const { code = '', message, limit } = error as Coded;
  if (limit !== undefined) return limitMessage(limit, message);
  if (code === 'removed' && message.startsWith(REMOVED_BECAUSE))
    return text.removedBecause(message.slice(REMOVED_BECAUSE.length));
  const known = MESSAGES[code];
  return known === undefined || DETAILED.includes(code) ? withDetails(known ?? text.unknownError, message) : known;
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
