// The host link of `plenary dev`, which also signs the browser in to the portal. It sets no cookie, because the guest link
// in a second window would then join as the host.
import { Api, currentUser } from '@plenary/client';

import { loadPrefs, savePrefs } from '../storage/prefs';
import { ROOT } from './link';

/** Only development nodes accept this audience (`api/src/auth/token/development.rs`). */
const AUDIENCE = 'urn:plenary:development';
const HOST = 'plenary-dev';

/** Signs in with a link's token if it comes from `plenary dev`. Other links could sign a visitor in as their author. */
export async function signInForDevelopment(token: string): Promise<void> {
  try {
    const claims = (token.split('.')[1] ?? '').replaceAll('-', '+').replaceAll('_', '/');
    if ((JSON.parse(atob(claims)) as { aud?: unknown }).aud !== AUDIENCE) return;
    // Anyone can write that audience into a link, so the node has to confirm the token.
    const { user_id: id, name } = await currentUser(new Api(ROOT, { userToken: token }));
    if (id === HOST) savePrefs({ developmentToken: token, account: name ?? id });
  } catch {
    // The meeting's page deals with an invalid token or an unreachable node.
  }
}

export function developmentToken(): string | undefined {
  const token = loadPrefs().developmentToken;
  return token === '' ? undefined : token;
}
