// The running streams of a tenant, for its administrators.
import type { Api } from '../../rest/api';
import type { ListedStream } from '../../rest/generated';

/** Every method throws an `ApiError` when the server refuses. */
export class TenantStreams {
  constructor(private readonly api: Api) {}

  async list(): Promise<ListedStream[]> {
    return [...(await this.api.request('GET', 'api/streams'))];
  }

  async stop(meeting: string): Promise<void> {
    await this.api.inMeeting(meeting, 'POST', 'stream/stop');
  }

  async revokeLink(meeting: string): Promise<void> {
    await this.api.inMeeting(meeting, 'DELETE', 'stream/link');
  }
}
