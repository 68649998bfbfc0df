// The signed-in user of a portal page.
import { Api, ApiError, type CurrentUser, currentUser, updateProfile } from '@plenary/client';

import { PageApi } from '../rest/access';
import { developmentToken } from '../rest/development';
import { ROOT, userTokenIn } from '../rest/link';
import {
  forgetMeeting,
  forgetOwnImages,
  forgetUserToken,
  loadPrefs,
  rememberSecret,
  savePrefs,
  saveReturnPath,
} from '../storage/prefs';
import { forgetSecrets } from '../storage/secrets';
import { language } from '../text';
import { knownZone } from '../text/time';

export interface Session {
  api: Api;
  me: CurrentUser;
}

/** A link's token is stored like that of a meeting with this id. */
const LINK_SCOPE = 'administration';
const SIGNED_OUT = { account: '', language: '', timeZone: '' };

/**
 * Finds out who is signed in. `undefined` if nobody is. With `acceptsLinkToken`, a user token in the URL's fragment takes
 * precedence over the cookie, so that an application can send its administrators here.
 */
export async function openSession(acceptsLinkToken = false): Promise<Session | undefined> {
  const userToken = (acceptsLinkToken ? linkToken() : undefined) ?? developmentToken();
  const api = new PageApi(ROOT, { userToken, usesCookie: true });
  try {
    const me = await api.withValidToken(() => currentUser(api));
    if (api.userToken === undefined || api.userToken === developmentToken()) {
      rememberUser(me);
      reportLanguage(api, me);
    }
    return { api, me };
  } catch (error) {
    if (!(error instanceof ApiError) || error.status !== 401) throw error;
    savePrefs(SIGNED_OUT);
    return undefined;
  }
}

/** Like `openSession`, but sends no request in a browser in which nobody has signed in. */
export async function knownSession(): Promise<Session | undefined> {
  return loadPrefs().account === '' ? undefined : openSession();
}

/** Stores what pages need to know before they have asked the server. */
export function rememberUser(me: CurrentUser): void {
  savePrefs({ account: nameOf(me), language: me.language ?? '', timeZone: knownZone(me.timezone ?? '') });
}

/** Emails are in the language that their sender sees, and the server can't know the browser's. */
function reportLanguage(api: Api, me: CurrentUser): void {
  if (me.language !== null || me.user_type === 'guest' || language === (me.browser_language ?? 'en')) return;
  // The next page tries again.
  updateProfile(api, { browser_language: language }).catch(() => undefined);
}

function linkToken(): string | undefined {
  const token = userTokenIn(location.hash);
  // Remove the token from the address bar, so that users don't share it when they copy the link.
  if (token !== undefined) history.replaceState(history.state, '', location.pathname + location.search);
  return rememberSecret('token', LINK_SCOPE, token);
}

/** Forgets the token of an administrator's link, which would take precedence over the next user's cookie. */
export function forgetLinkToken(): void {
  forgetMeeting(LINK_SCOPE);
  const token = developmentToken();
  if (token !== undefined) forgetUserToken(token);
}

export function nameOf(me: CurrentUser): string {
  return [me.name, me.email].find((name) => name !== null && name !== '') ?? me.user_id;
}

/** Opens the sign-in page, which returns to this page. */
export function signIn(): void {
  saveReturnPath(location.pathname + location.search + location.hash);
  location.replace(`${ROOT}login`);
}

/** Forgets a session that the server has ended. The secrets of encrypted meetings stay, as they may be the only copy. */
export function forgetSession(): void {
  forgetMeeting(LINK_SCOPE);
  forgetOwnImages();
  savePrefs(SIGNED_OUT);
}

/** Signs out here, and at the identity provider if it offers that. */
export async function signOut(): Promise<void> {
  forgetLinkToken();
  forgetOwnImages();
  const atProvider = await new Api(ROOT).signOut();
  savePrefs(SIGNED_OUT);
  forgetSecrets();
  location.assign(atProvider ?? ROOT);
}
