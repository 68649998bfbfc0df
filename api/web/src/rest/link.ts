// The client's URLs and the meeting ids in them.
import { parseCode } from '@plenary/client';

/** The site's base path, with a trailing slash: `/`, or a prefix such as `/video/`. */
export const ROOT = rootOf(import.meta.url);

/** Derives the base path from a script's URL. Built scripts are in `assets/`; the dev server's are not. */
export function rootOf(script: string): string {
  const { pathname } = new URL(script);
  return pathname.slice(0, pathname.lastIndexOf('/assets/') + 1) || '/';
}

// Trailing characters that often get attached to a link when it is pasted or shared.
const END = `\\.*(?:[&,;:!?)>\\]'"/]|%3E|$)`;

const ID = /^[A-Za-z0-9_-]{3,128}$/u;

/** Finds the meeting id in what a user pasted: a link, or the id itself. */
export function meetingIdIn(text: string): string | undefined {
  const trimmed = text.trim();
  if (ID.test(trimmed)) return trimmed;
  const id = new RegExp(`/m/([\\w-]+)(?:\\.*[#\\s]|${END})`, 'u').exec(trimmed)?.[1];
  return id !== undefined && ID.test(id) ? id : undefined;
}

/** Whether an id is that of a shared recording: a UUID of version 8. It stands for the meeting only in the player. */
export function isShareId(id: string): boolean {
  return /^meeting_[\da-f]{12}8[\da-f]{19}$/u.test(id);
}

/** Finds a short code in what a user typed or pasted: the code itself, a short link, or an invitation's text. */
export function codeIn(text: string): string | undefined {
  const inLink = /\/m\/([^\s/?#]+)/u.exec(text)?.[1];
  // Only spaces and dashes are ever escaped in a code.
  if (inLink !== undefined) return parseCode(inLink.replaceAll(/%[\da-f]{2}/giu, ''));
  if (/[/_]/u.test(text)) return undefined;
  return parseCode(text) ?? parseCode(/\b[a-z]{3}-[a-z]{4}-[a-z]{3}\b/iu.exec(text)?.[0] ?? '');
}

/** The fragment of a pasted link, with its `#`: an invitation, a token or a key. Empty if there is none. */
export function secretIn(text: string): string {
  return /#(?:invitation|token|link|key)=\S*/u.exec(text)?.[0] ?? '';
}

export type Route =
  | { page: 'landing' | 'past' | 'all-recordings' | 'account' | 'reset' | 'lti' | 'lti-login' }
  | { page: 'meeting' | 'details' | 'recap'; meeting: string }
  /** A meeting or a personal room, by its short code. */
  | { page: 'code'; code: string }
  /** With a meeting, the page edits it. */
  | { page: 'schedule'; meeting: string | undefined }
  /** The list of a meeting's recordings, or a single recording. */
  | { page: 'recordings'; meeting: string; recording: string | undefined }
  /** With an invitation, the page creates an account. */
  | { page: 'login'; invitation: string | undefined }
  | { page: 'administration'; section: string }
  | { page: 'unknown' };

/** The pages whose path has no variable part. */
const FIXED: Partial<Record<string, Route>> = {
  '': { page: 'landing' },
  '/': { page: 'landing' },
  '/past': { page: 'past' },
  '/recordings': { page: 'all-recordings' },
  '/schedule': { page: 'schedule', meeting: undefined },
  '/account': { page: 'account' },
  '/login': { page: 'login', invitation: undefined },
  '/reset': { page: 'reset' },
  '/lti': { page: 'lti' },
  '/lti/login': { page: 'lti-login' },
  '/admin': { page: 'administration', section: '' },
  '/webhooks': { page: 'administration', section: 'webhooks' },
};

/** `hash` is the URL fragment. It holds the invitation's secret, because servers never see fragments. */
export function routeOf(location: string, hash = '', root = ROOT): Route {
  // Accept the base path without its trailing slash.
  const path = `${location}/`.startsWith(root) ? location.slice(root.length - 1) : location;
  const fixed = FIXED[path];
  if (fixed !== undefined) return fixed;
  const section = /^\/admin\/([a-z]+)$/u.exec(path)?.[1];
  if (section !== undefined) return { page: 'administration', section };
  // Links of version 0.1 have the secret in the path.
  const invitation = new RegExp(`^/invite/?#?([\\w-]+)${END}`, 'u').exec(path + hash)?.[1];
  if (invitation !== undefined) return { page: 'login', invitation };
  const [, meeting = '', page, recording] = /^\/m\/([^/]+)(?:\/([a-z]+)(?:\/([^/]+))?)?\/?$/u.exec(path) ?? [];
  const code = page === undefined ? codeIn(`/m/${meeting}`) : undefined;
  if (code !== undefined) return { page: 'code', code };
  if (!ID.test(meeting)) return { page: 'unknown' };
  if (page === undefined) return { page: 'meeting', meeting };
  if (page === 'recordings' && (recording === undefined || ID.test(recording))) return { page, meeting, recording };
  if (recording !== undefined) return { page: 'unknown' };
  if (page === 'edit') return { page: 'schedule', meeting };
  return page === 'details' || page === 'recap' ? { page, meeting } : { page: 'unknown' };
}

/** The invitation in the fragment of an emailed link, or of a host's link that bypasses the password. */
export function invitationIn(hash: string): string | undefined {
  return tokenIn('invitation', hash);
}

/** The token in the link that confirms a registration. */
export function confirmationIn(hash: string): string | undefined {
  return tokenIn('confirm', hash);
}

/** Whether an invitation is a person's signed token. Otherwise it only bypasses the meeting's password. */
export function isPersonalInvitation(invitation: string | undefined): invitation is string {
  return invitation?.includes('.') === true;
}

/** The token in the fragment of the link to a recording that is shared with anyone. */
export function shareTokenIn(hash: string): string | undefined {
  return tokenIn('share', hash);
}

function tokenIn(name: string, hash: string): string | undefined {
  return new RegExp(`^#${name}=([\\w.-]*[\\w-])${END}`, 'u').exec(hash)?.[1];
}

/** The user token in the fragment of a link that was made for one user. It signs them in to this meeting. */
export function userTokenIn(hash: string): string | undefined {
  return tokenIn('token', hash);
}

/** The token of an application's join link. It is empty if the link is damaged, which must not make the user a guest. */
export function joinTokenIn(hash: string): string | undefined {
  return hash.startsWith('#link=') ? (tokenIn('link', hash) ?? '') : undefined;
}

/** Rewrites a URL to this page's origin, since the page may not load media from other origins. */
export function localUrl(url: string): string {
  const { pathname, search } = new URL(url, 'http://localhost');
  return pathname + search;
}

/** The URL of the sign-in page, which then returns to this page. */
export function signInLink(): string {
  return `${ROOT}login?next=${encodeURIComponent(location.pathname.slice(ROOT.length - 1))}`;
}

/** `meeting` is an id or a short code. */
export function linkTo(origin: string, meeting: string): string {
  return `${origin}${ROOT}m/${meeting}`;
}
