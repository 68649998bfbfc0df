// All meetings of a tenant. Administrators can find, end, transfer and delete them, but can't read their content.
import type { Page } from '../../paged-list';
import type { Api } from '../../rest/api';
import type { ListedMeeting } from '../../rest/generated';
import { type PageQuery, readPage } from '../../rest/lists';
import type { RehearsalOptions } from '../../rest/rehearsal';

export interface TenantMeetingsQuery extends PageQuery {
  /** A text in the name or description. */
  q?: string | undefined;
  status?: ListedMeeting['status'] | undefined;
  meeting_id?: string | undefined;
}

/** For administrators. Every method throws an `ApiError` when the server refuses. */
export class TenantMeetings {
  constructor(private readonly api: Api) {}

  /** Lists the matching meetings, newest first. */
  list(query: TenantMeetingsQuery = {}): Promise<Page<ListedMeeting>> {
    return readPage(this.api, 'api/meeting', { scope: 'all', ...query });
  }

  /** `undefined` if the tenant has no such meeting. */
  async find(meeting: string): Promise<ListedMeeting | undefined> {
    const { items } = await this.list({ meeting_id: meeting });
    // Nodes of an earlier release ignore the filter.
    return items.find(({ id }) => id === meeting);
  }

  /** Ends a live meeting for everyone. Of a recurring meeting, it ends the current occurrence. */
  async end(meeting: string, options?: RehearsalOptions): Promise<void> {
    await this.api.endMeeting(meeting, options);
  }

  /** Makes another user the meeting's organiser. */
  async transfer(meeting: string, to: string): Promise<void> {
    await this.api.inMeeting(meeting, 'POST', 'transfer', { user_id: to });
  }

  /** Deletes a meeting that is not live, with all its content. */
  async delete(meeting: string): Promise<void> {
    await this.api.inMeeting(meeting, 'DELETE', '');
  }
}
