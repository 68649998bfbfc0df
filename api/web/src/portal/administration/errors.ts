// The messages for changes that the server refuses an administrator.
import type { ApiError } from '@plenary/client';

import { errorMessage, withDetails } from '../../rest/errors';
import { portalText } from '../../text/portal';

export function administrationError(cause: unknown): string {
  const { status, message } = cause as ApiError;
  const words = portalText.administration;
  if (status === 401) return words.signedOut;
  if (status === 403) return words.denied;
  if (status === 404) return words.gone;
  // Only the server's message names the cause of a conflict.
  return status === 409 ? withDetails(words.refused, message) : errorMessage(cause);
}
