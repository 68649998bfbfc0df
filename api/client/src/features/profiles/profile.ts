// The signed-in user's own account and data.
import type { Api } from '../../rest/api';
import type { CurrentUser } from '../../rest/generated';

/** Absent fields keep their values. A preference that is `null` follows the browser. */
export interface ProfileChange {
  /** Only for users with a password: a provider's users get their name from the provider. */
  name?: string;
  language?: string | null;
  /** The language that the user sees while `language` is `null`. Emails use it. */
  browser_language?: string | null;
  timezone?: string | null;
}

export async function currentUser(api: Api): Promise<CurrentUser> {
  return api.request('GET', 'api/me');
}

export async function updateProfile(api: Api, change: ProfileChange): Promise<CurrentUser> {
  return api.request('PATCH', 'api/me', change);
}

/** Emails a link to one of the user's `unconfirmed_emails`. */
export async function requestEmailConfirmation(api: Api, email: string): Promise<void> {
  await api.request('POST', 'api/me/emails/request', { email });
}

/** Confirms the address with that link or its token, which ends the user's sessions. */
export async function confirmEmail(api: Api, token: string): Promise<void> {
  await api.request('POST', 'api/me/emails/confirm', { token });
}

/** Changes the password, which revokes all tokens of the account. `api` stays signed in. */
export async function changePassword(api: Api, oldPassword: string, newPassword: string): Promise<void> {
  const body = { old_password: oldPassword, new_password: newPassword };
  const { token } = await api.request('POST', 'api/auth/password', body);
  if (api.userToken !== undefined) api.userToken = token;
}

/** Everything that the cluster stores about the user, as a JSON file. */
export function exportMyData(api: Api): Promise<Blob> {
  return api.downloadFile('api/me/export');
}

/** Erases the user's account and personal data. This can't be undone. */
export async function eraseMyData(api: Api): Promise<void> {
  await api.request('DELETE', 'api/me');
}
