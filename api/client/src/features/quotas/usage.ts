// What a tenant, its users and its meetings store, and their quotas.
import type { Page } from '../../paged-list';
import type { Api } from '../../rest/api';
import type { MeetingUsage, TenantUsage, UserUsage } from '../../rest/generated';
import { type PageQuery, readPage } from '../../rest/lists';

/** For administrators. Every method throws an `ApiError` when the server refuses. */
export class Usage {
  constructor(private readonly api: Api) {}

  async ofTenant(): Promise<TenantUsage> {
    return this.api.request('GET', 'api/usage');
  }

  /** Lists the users who have created meetings, largest first. */
  ofUsers(query: PageQuery = {}): Promise<Page<UserUsage>> {
    return readPage(this.api, 'api/usage/users', { ...query });
  }

  /** Lists all meetings, or those that one user has created, largest first. */
  ofMeetings(query: PageQuery & { user_id?: string | undefined } = {}): Promise<Page<MeetingUsage>> {
    return readPage(this.api, 'api/usage/meetings', { ...query });
  }
}
