// The keys with which a tenant's applications sign LiveKit's access tokens.
import type { Page } from '../../paged-list';
import type { Api } from '../../rest/api';
import type { CreatedLiveKitKey, LiveKitKey } from '../../rest/generated';
import { readPage } from '../../rest/lists';

/** For administrators. Every method throws an `ApiError` when the server refuses. */
export class LiveKitKeys {
  constructor(private readonly api: Api) {}

  /** Lists all keys, in one page. */
  list(): Promise<Page<LiveKitKey>> {
    return readPage(this.api, 'api/livekit/keys', {});
  }

  /** Returns the key with its secret, which can't be read later. With `auto_create: false`, joins don't create rooms. */
  async create(name: string, options: { auto_create?: boolean } = {}): Promise<CreatedLiveKitKey> {
    return this.api.request('POST', 'api/livekit/keys', { name, ...options });
  }

  async revoke(key: string): Promise<void> {
    await this.api.request('DELETE', `api/livekit/keys/${encodeURIComponent(key)}`);
  }
}
