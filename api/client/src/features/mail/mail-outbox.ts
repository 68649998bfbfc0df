// The sent and unsent emails of a tenant.
import type { Page } from '../../paged-list';
import type { Api } from '../../rest/api';
import type { EmailStatus, OutboxEntry } from '../../rest/generated';
import { type PageQuery, readPage } from '../../rest/lists';

/** For administrators. Every method throws an `ApiError` when the server refuses. */
export class MailOutbox {
  constructor(private readonly api: Api) {}

  /** Lists the emails, newest first. */
  list(query: PageQuery & { status?: EmailStatus | undefined } = {}): Promise<Page<OutboxEntry>> {
    return readPage(this.api, 'api/outbox', { ...query });
  }

  /** Sends these unsent emails now, or else all that are waiting. Returns their number. */
  async retry(emails?: readonly string[]): Promise<number> {
    return (await this.api.request('POST', 'api/outbox/retry', { mail_ids: emails })).queued;
  }
}
