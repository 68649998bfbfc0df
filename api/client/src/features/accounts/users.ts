// The users of a tenant, for its administrators.
import type { Api } from '../../rest/api';
import type { PersonsCall, TenantUsers } from '../../rest/generated';

/** Every method throws an `ApiError` when the server refuses. */
export class Users {
  constructor(private readonly api: Api) {}

  /**
   * Lists the users whose name, address or type has words that begin like those of `search`, by name. A search also
   * finds user ids, guests and the users of applications.
   */
  async list(search = '', cursor = ''): Promise<TenantUsers & { next_cursor?: string }> {
    const path = `api/users?q=${encodeURIComponent(search)}&cursor=${encodeURIComponent(cursor)}` as const;
    return this.api.request('GET', path);
  }

  /** Changes the type of an account, for example to `admin`. */
  async setType(user: string, userType: string | null): Promise<void> {
    await this.api.request('PATCH', `api/accounts/${encodeURIComponent(user)}`, { user_type: userType });
  }

  /** Ends a user's access until `enable`, and revokes the keys and links that they have made. */
  async disable(user: string): Promise<void> {
    await this.api.request('POST', `api/users/${encodeURIComponent(user)}/disable`);
  }

  async enable(user: string): Promise<void> {
    await this.api.request('POST', `api/users/${encodeURIComponent(user)}/enable`);
  }

  /** Confirms one of a user's `unconfirmed_emails`, or their `unconfirmed_name`. Their sessions end. */
  async confirm(user: string, detail: { email: string } | { name: string }): Promise<void> {
    await this.api.request('POST', `api/users/${encodeURIComponent(user)}/confirm`, detail);
  }

  /** Makes `to` the organiser of all of a user's meetings. Returns their number. */
  async transferMeetings(user: string, to: string): Promise<number> {
    return (await this.api.request('POST', `api/users/${encodeURIComponent(user)}/transfer`, { user_id: to }))
      .transferred;
  }

  /** Declares that two users are the same person, who continues as `to`. That closes the former id. */
  async link(former: string, to: string): Promise<void> {
    await this.api.request('POST', `api/users/${encodeURIComponent(former)}/link`, { user_id: to });
  }

  /** Deletes an account. The user's meetings and contributions remain. */
  async remove(user: string): Promise<void> {
    await this.api.request('DELETE', `api/accounts/${encodeURIComponent(user)}`);
  }

  /** The occurrences that a user took part in, newest first. */
  async calls(user: string, cursor = ''): Promise<{ items: PersonsCall[]; next: string | undefined }> {
    const path = `api/people/${encodeURIComponent(user)}/calls?cursor=${encodeURIComponent(cursor)}` as const;
    const items = await this.api.request('GET', path);
    return { items, next: items.next_cursor };
  }

  /** All data about a user, as a JSON file. */
  export(user: string): Promise<Blob> {
    return this.api.downloadFile(`api/people/${encodeURIComponent(user)}/export`);
  }

  /**
   * Deletes a user's account and personal data for good. `user` is an id, or `mailto:` and an address. A bare address names
   * only a guest, and with `isId` nobody.
   */
  async erase(user: string, { isId = false } = {}): Promise<void> {
    await this.api.request('DELETE', `api/people/${encodeURIComponent(user)}${isId ? '?is_id=true' : ''}`);
  }
}
