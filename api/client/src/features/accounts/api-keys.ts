// The API keys of a tenant.
import type { Page } from '../../paged-list';
import type { Api } from '../../rest/api';
import type { ApiKey, CreatedApiKey, ListedApiKey, LtiRegistration, LtiRole } from '../../rest/generated';
import { type PageQuery, readPage } from '../../rest/lists';

export interface ApiKeyDraft {
  name: string;
  /** The user that the key acts as. By default, it is a new user for this key. */
  user_id?: string | undefined;
  /** Such as `admin`. */
  user_type?: string | undefined;
  expires_at?: string | undefined;
  /** The application that the key acts as, instead of a user. Only such keys create join links. */
  application?: string | undefined;
  /** Makes the key a learning platform's BigBlueButton secret or LTI registration. Needs `application`. */
  platform?: 'bigbluebutton' | 'lti' | undefined;
  /** For BigBlueButton. Unless this is true, only moderators and viewers with `guest=false` skip the waiting room. */
  trust_user_ids?: boolean | undefined;
  /** For BigBlueButton. Its links to published recordings keep playing, even if the policy forbids public links. */
  lasting_links?: boolean | undefined;
  /** With `dynamic`, the key's secret is the URL with which the platform registers itself. */
  lti?: LtiRegistration | { dynamic: true; host_roles?: LtiRole[] } | undefined;
}

/** For administrators. Every method throws an `ApiError` when the server refuses. */
export class ApiKeys {
  constructor(private readonly api: Api) {}

  /** Lists the keys, oldest first. */
  list(query: PageQuery = {}): Promise<Page<ListedApiKey>> {
    return readPage(this.api, 'api/keys', { ...query });
  }

  /** Returns the key with its secret, which can't be read later. */
  async create(draft: ApiKeyDraft): Promise<CreatedApiKey> {
    return this.api.request('POST', 'api/keys', draft);
  }

  /** Changes whom the key of a learning platform trusts. */
  async update(key: string, trust: { trust_user_ids: boolean } | { lti: { host_roles: LtiRole[] } }): Promise<ApiKey> {
    return this.api.request('PATCH', `api/keys/${encodeURIComponent(key)}`, trust);
  }

  async revoke(key: string): Promise<void> {
    await this.api.request('DELETE', `api/keys/${encodeURIComponent(key)}`);
  }
}
