// Keeps the secrets of encrypted meetings in this browser. They are never sent to the server.
import type { MeetingSecret } from '@plenary/client';

import { inBrowser } from './store';

const STORAGE = 'plenary.secrets';
/** The oldest entries are dropped first. There is no time limit, because a meeting can be planned far ahead. */
const MAX_SECRETS = 500;

interface Stored {
  meeting: string;
  secret: MeetingSecret;
  /** The short codes that led to the meeting. The server resolves them, and could name another meeting next time. */
  codes: string[];
  /** A different secret from a link. It waits here until the user has chosen one of the two. */
  offered?: MeetingSecret | undefined;
}

/** This page's secrets. They work without storage, and another tab can't change them. */
const inPage = new Map<string, MeetingSecret>();
/** The short code in this page's address, by the meeting that it led to. */
const codeInPage = new Map<string, string>();

function load(): Stored[] {
  return (inBrowser.getJson(STORAGE) ?? []) as Stored[];
}

function save(all: Stored[]): void {
  inBrowser.setJson(STORAGE, all.slice(0, MAX_SECRETS));
}

function find(meeting: string): Stored | undefined {
  return load().find((stored) => stored.meeting === meeting);
}

export function loadSecret(meeting: string): MeetingSecret | undefined {
  return inPage.get(meeting) ?? find(meeting)?.secret;
}

/** The secret of an opened link, if it differs from the stored one and the user hasn't chosen yet. */
export function loadOffered(meeting: string): MeetingSecret | undefined {
  return find(meeting)?.offered;
}

/** Replaces the meeting's secret and the offered one. This page's code then belongs to this meeting only. */
export function saveSecret(meeting: string, secret: MeetingSecret, offered?: MeetingSecret): void {
  inPage.set(meeting, secret);
  const code = codeInPage.get(meeting);
  const all = load().map((stored) => ({ ...stored, codes: stored.codes.filter((one) => one !== code) }));
  const codes = (all.find((stored) => stored.meeting === meeting)?.codes ?? []).concat(code ?? []);
  save([{ meeting, secret, codes, offered }, ...all.filter((stored) => stored.meeting !== meeting)]);
}

export function forgetSecret(meeting: string): void {
  inPage.delete(meeting);
  save(load().filter((stored) => stored.meeting !== meeting));
}

export function forgetSecrets(): void {
  inPage.clear();
  codeInPage.clear();
  save([]);
}

/** The key in a link, which may be damaged. */
export function keyIn(link: string): string | undefined {
  return /#(?:\S*&)?key=([\w-]*)/u.exec(link)?.[1];
}

/** Whether a key was cut off or altered on its way. A key is 32 bytes in Base64. */
export function isDamaged(secret: MeetingSecret): boolean {
  return 'key' in secret && secret.key.length !== 43;
}

/**
 * Stores the key of an opened link. If it is a short link, the secret that its `code` had before applies too, whichever
 * meeting the server has named.
 */
export function saveKeyOfLink(meeting: string, link: string, code?: string): void {
  if (code !== undefined) {
    codeInPage.set(meeting, code);
    const known = load().find(({ codes }) => codes.includes(code))?.secret ?? loadSecret(meeting);
    if (known !== undefined) offer(meeting, known);
  }
  const key = keyIn(link);
  if (key !== undefined) offer(meeting, { key });
}

/** Never replaces a usable secret. A damaged key is stored if there is none, so that it prevents an unencrypted join. */
function offer(meeting: string, secret: MeetingSecret): void {
  const current = loadSecret(meeting);
  if (current === undefined || isDamaged(current)) return saveSecret(meeting, secret);
  const isAlternative = !isDamaged(secret) && JSON.stringify(secret) !== JSON.stringify(current);
  saveSecret(meeting, current, isAlternative ? secret : loadOffered(meeting));
}

/** Adds the key to a meeting's link. A passphrase is never part of a link. */
export function linkWith(link: string, secret: MeetingSecret | undefined): string {
  return secret !== undefined && 'key' in secret ? `${link}#key=${secret.key}` : link;
}
