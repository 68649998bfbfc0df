// The identity that an application's join link gives this tab. `features/embedding/link-session.ts` obtains it.
import { inTab, isFramed } from '../storage/store';
import { invitationIn, isPersonalInvitation, joinTokenIn, shareTokenIn, userTokenIn } from './link';

export interface LinkSession {
  /** The token of the link that began the session. */
  link: string;
  /** Works like a user token, but only for this meeting. */
  token: string;
  participant: string;
  returnUrl: string | null;
}

const KEY = 'plenary.link.';

/** The session of this page. It is set before a meeting's page is created. */
export let linkSession: LinkSession | undefined;

export function loadLinkSession(meeting: string): LinkSession | undefined {
  const inHistory = (history.state as { session?: LinkSession } | null)?.session;
  return (inTab.getJson(KEY + meeting) as LinkSession | undefined) ?? inHistory;
}

export function saveLinkSession(meeting: string, session: LinkSession | undefined): void {
  linkSession = session;
  inTab.setJson(KEY + meeting, session);
  // Without storage, only the history entry survives a reload.
  if (session && inTab.get(KEY + meeting) === undefined) history.replaceState({ ...history.state, session }, '');
}

/** Whether the page acts for the user of a join link. Other credentials in its URL take precedence over a stored one. */
export function usesJoinLink(meeting: string): boolean {
  const { hash } = location;
  if ((userTokenIn(hash) ?? shareTokenIn(hash)) !== undefined || isPersonalInvitation(invitationIn(hash))) return false;
  return (joinTokenIn(hash) ?? loadLinkSession(meeting)) !== undefined;
}

/** Whether the user came through an application, so that the portal is of no use to them. */
export function isInApplication(): boolean {
  return isFramed || linkSession !== undefined;
}

/** Opens one of this site's pages in a new tab. */
export function openTab(url: string): void {
  // Keep the opener, so that the new tab gets a copy of this tab's session storage.
  if (!isFramed) open(url);
  // A frame's storage is separate, so the meeting's other pages get its credentials in the fragment.
  else open(url + (url.startsWith(location.origin + location.pathname) ? location.hash : ''), '_blank', 'noopener');
}
