// The keys, links and webhooks of a tenant whose maker is unknown.
import type { Page } from '../../paged-list';
import type { Api } from '../../rest/api';
import type { UnattributedSecret } from '../../rest/generated';
import { readPage } from '../../rest/lists';

/** For administrators. Every method throws an `ApiError` when the server refuses. */
export class UnattributedSecrets {
  constructor(private readonly api: Api) {}

  list(): Promise<Page<UnattributedSecret>> {
    return readPage(this.api, 'api/secrets/unattributed', {});
  }

  async revoke({ path }: UnattributedSecret): Promise<void> {
    await this.api.request('DELETE', path.slice(1));
  }
}
