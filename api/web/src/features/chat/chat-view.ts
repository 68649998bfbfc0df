// The rows of the chat panel, from top to bottom. Pure.
import type { ChatEntry } from '@plenary/client';

import { markOf } from '../encryption/message-mark';
import { plainText } from './chat-format';
import { EVERYONE } from './mentions';

export type Row =
  /** A date heading above the first message of a day. */
  | { kind: 'day'; key: string; day: Date }
  /** The marker above the unread messages. */
  | { kind: 'unread'; key: string }
  /** `isFirst`: the message starts a group (after another sender or a pause), so it shows a name and a time. */
  | { kind: 'message'; key: string; entry: ChatEntry; isFirst: boolean };

/** A sender's messages within this time form a group. */
const GROUP_MS = 5 * 60_000;

/** `firstUnread` is the sequence number of a message. */
export function rowsOf(entries: readonly ChatEntry[], firstUnread: number | undefined): Row[] {
  const rows: Row[] = [];
  let before: ChatEntry | undefined;
  for (const entry of entries) {
    const day = new Date(entry.timestamp);
    const isNewDay = before === undefined || day.toDateString() !== new Date(before.timestamp).toDateString();
    const isMarked =
      firstUnread !== undefined && entry.sequence >= firstUnread && (before?.sequence ?? 0) < firstUnread;
    if (isNewDay) rows.push({ kind: 'day', key: `day ${entry.id}`, day });
    if (isMarked) rows.push({ kind: 'unread', key: 'unread' });
    rows.push({ kind: 'message', key: entry.id, entry, isFirst: isNewDay || isMarked || !belongsTo(entry, before) });
    before = entry;
  }
  return rows;
}

function belongsTo(entry: ChatEntry, before: ChatEntry | undefined): boolean {
  if (
    before === undefined ||
    before.participant_id !== entry.participant_id ||
    before.to !== entry.to ||
    before.to_all_rooms !== entry.to_all_rooms
  )
    return false;
  return Date.parse(entry.timestamp) - Date.parse(before.timestamp) < GROUP_MS;
}

/** A message in one line: its text, and the names of its files. A warning comes first, because the line may be cut. */
export function summaryOf(entry: Pick<ChatEntry, 'message' | 'files' | 'encryption'>): string {
  return [markOf(entry), plainText(entry.message), ...entry.files.map(({ name }) => name)].filter(Boolean).join(' · ');
}

/**
 * Whether a message needs the user's attention: a private message, a mention, a reply, or a broadcast to all rooms.
 */
export function isForUs(entry: ChatEntry, me: string | undefined, original: ChatEntry | null | undefined): boolean {
  if (me === undefined) return false;
  return (
    entry.to === me ||
    entry.to_all_rooms ||
    entry.mentions.includes(me) ||
    entry.mentions.includes(EVERYONE) ||
    original?.participant_id === me
  );
}

/** The rate limit for notices about messages that are not addressed to the user. */
const MAX_NOTICES = 3;
const NOTICES_MS = 30_000;

/** Rate-limits notices while the panel is closed. In a busy room, only messages for the user get a notice. */
export class NoticeLimit {
  #shown: number[] = [];

  allows(isForUs: boolean, now: number): boolean {
    this.#shown = this.#shown.filter((at) => now - at < NOTICES_MS);
    if (!isForUs && this.#shown.length >= MAX_NOTICES) return false;
    this.#shown.push(now);
    return true;
  }
}
