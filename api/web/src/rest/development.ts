// The host link of `plenary dev`, which also signs the browser in to the portal. It sets no cookie, because the guest link
// in a second window would then join as the host.
import { loadPrefs, savePrefs } from '../devices/prefs';

/** Only development nodes accept this audience (`api/src/auth/token/development.rs`). */
const AUDIENCE = 'urn:plenary:development';

/** Signs in with a link's token if it comes from `plenary dev`. Other links could sign a visitor in as their author. */
export function signInForDevelopment(token: string): void {
  const { aud, name = '' } = claimsOf(token);
  if (aud === AUDIENCE) savePrefs({ developmentToken: token, account: name });
}

export function developmentToken(): string | undefined {
  const token = loadPrefs().developmentToken;
  return token === '' ? undefined : token;
}

function claimsOf(token: string): { aud?: string; name?: string } {
  try {
    const claims = (token.split('.')[1] ?? '').replaceAll('-', '+').replaceAll('_', '/');
    return { ...(JSON.parse(atob(claims)) as object) };
  } catch {
    return {};
  }
}
