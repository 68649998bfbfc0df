// The status of a webhook, and the page's messages.
import type { ApiError, Webhook } from '@plenary/client';

import { administrationError } from '../../portal/administration/errors';
import { webhooksText } from './en-portal';

export type WebhookState = 'active' | 'failing' | 'disabled';

export function stateOf({ is_enabled: isEnabled, failing_since: since }: Webhook): WebhookState {
  if (!isEnabled) return 'disabled';
  return since === null ? 'active' : 'failing';
}

/** The user-facing message for a failed webhook request. */
export function webhookError(cause: unknown): string {
  const { code } = cause as ApiError;
  return code === 'CONFLICT' ? webhooksText.conflict : administrationError(cause);
}

/** Adds or removes an event name. Names that this page does not know are preserved. */
export function toggled(events: readonly string[], name: string): string[] {
  return events.includes(name) ? events.filter((one) => one !== name) : [...events, name];
}
