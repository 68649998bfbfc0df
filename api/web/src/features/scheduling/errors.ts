// The messages for requests that fail while a meeting is planned.
import type { PlenaryError } from '@plenary/client';

import { errorMessage, withDetails } from '../../rest/errors';
import { schedulingText } from './en-portal';

const words = schedulingText.errors;

export function schedulingError(error: unknown): string {
  const { code = '', message } = error as Partial<PlenaryError> & Error;
  // Only the server's message says which limit is the cause, such as that of emails per day.
  if (code === 'RATE_LIMIT_EXCEEDED') return withDetails(words.limit, message);
  return (words.byCode as Partial<Record<string, string>>)[code] ?? errorMessage(error);
}
