// Keeps the secrets of encrypted meetings in this browser. They are never sent to the server.
import type { MeetingSecret } from '@plenary/client';

const STORAGE = 'plenary.secrets';
/** The oldest entries are dropped first. There is no time limit, because a meeting can be planned far ahead. */
const MAX_SECRETS = 500;

/** A meeting's id and its secret. */
type Stored = [string, MeetingSecret];

/** This page's secrets. They work without storage, and another tab can't change them. */
const inPage = new Map<string, MeetingSecret>();

function load(): Stored[] {
  try {
    return JSON.parse(localStorage.getItem(STORAGE) ?? '[]') as Stored[];
  } catch {
    return [];
  }
}

function save(all: Stored[]): void {
  try {
    localStorage.setItem(STORAGE, JSON.stringify(all.slice(0, MAX_SECRETS)));
  } catch {
    // Storage is disabled or full: the user is asked again after a reload.
  }
}

export function loadSecret(meeting: string): MeetingSecret | undefined {
  return inPage.get(meeting) ?? load().find(([id]) => id === meeting)?.[1];
}

export function saveSecret(meeting: string, secret: MeetingSecret): void {
  inPage.set(meeting, secret);
  save([[meeting, secret], ...load().filter(([id]) => id !== meeting)]);
}

export function forgetSecret(meeting: string): void {
  inPage.delete(meeting);
  save(load().filter(([id]) => id !== meeting));
}

export function forgetSecrets(): void {
  inPage.clear();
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

/** Stores the key of an opened link. A damaged key never replaces a secret, but it does prevent an unencrypted join. */
export function saveKeyOfLink(meeting: string, link: string): void {
  const key = keyIn(link);
  if (key !== undefined && (!isDamaged({ key }) || loadSecret(meeting) === undefined)) saveSecret(meeting, { key });
}

/** Adds the key to a meeting's link. A passphrase is never part of a link. */
export function linkWith(link: string, secret: MeetingSecret | undefined): string {
  return secret !== undefined && 'key' in secret ? `${link}#key=${secret.key}` : link;
}
