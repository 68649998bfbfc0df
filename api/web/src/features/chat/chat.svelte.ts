// The reactive state of the chat. It outlives the panel.
import { Chat, type ChatEntry, type Meeting, type OutgoingMessage } from '@plenary/client';

import { inTab } from '../../storage/store';
import type { Notices } from '../../ui/notices.svelte';
import { Attachments, MAX_FILES } from '../files/attachments.svelte';
import type { DroppedFiles } from '../files/dropped-files';
import { filesText } from '../files/en';
import { fileError } from '../files/file-errors';
import { FileMessage, FileMessages } from '../files/file-messages.svelte';
import { ImageCache } from '../files/image-cache';
import type { Permissions } from '../moderation/permissions.svelte';
import type { Named } from '../participants/names';
import { chatError } from './chat-errors';
import { isForUs, NoticeLimit, summaryOf } from './chat-view';
import { chatText } from './en';
import { EVERYONE, mentionedIn, type Mention } from './mentions';

/** The name of the panel. */
export const CHAT = 'chat';

/** The key of the notice about messages that could not be sent. */
const NOT_SENT = 'not-sent';

/** The key of the notice about a message to all breakout rooms. */
const BROADCAST = 'call';

/** The server's limit on the length of a message, in characters. */
export const MAX_LENGTH = 4000;

const SAVED_KEY = 'plenary.chat-draft';

/** What survives a reload. */
interface Saved {
  participant: string | undefined;
  draft: string;
  to: string | undefined;
  room: string;
  mentions: Mention[];
  hadFocus: boolean;
}

export class ChatState {
  messages = $state.raw<readonly ChatEntry[]>([]);
  outgoing = $state.raw<readonly OutgoingMessage[]>([]);
  unread = $state.raw<readonly ChatEntry[]>([]);
  /** The ids of the participants who are typing. */
  typing = $state.raw<readonly string[]>([]);
  /** The outgoing messages that failed. The user can resend or discard them. */
  failed = $derived(this.outgoing.filter(({ error }) => error !== undefined));
  hasOlder = $state(false);
  isLoaded = $state(false);

  #draft = $state('');
  /** The current room, as the server names it. */
  #room = 'main';
  /** The room in which `draft` was started. Set only if the user has since been moved to another room. */
  #draftRoom: string | undefined;
  /** The participant id of the recipient; undefined for everyone. */
  to = $state<string | undefined>();
  replyTo = $state.raw<ChatEntry | undefined>();
  /** The message being edited. */
  editing = $state.raw<ChatEntry | undefined>();
  /** The draft's attachments. */
  attachments: Attachments;
  /** Why some files were not attached. */
  attachmentProblem = $state('');
  /** Incremented to focus the input field. */
  focusRequests = $state(0);
  /** The panel is about to open without giving its field the focus. */
  opensForReading = false;
  /** The people whose names were completed in `draft`. */
  #mentions: Mention[] = [];
  /** The draft from before the edit began. */
  #draftBefore = '';
  #mentionsBefore: Mention[] = [];
  readonly #limit = new NoticeLimit();
  readonly client: Chat;
  /** Sent messages whose files are not uploaded yet. */
  readonly uploading: FileMessages;
  readonly images: ImageCache;

  constructor(
    private readonly meeting: Meeting,
    private readonly notices: Notices,
    /** `isShared`: the user is sharing a screen, so others may see the page. `nameOf` disambiguates names. */
    private readonly panel: {
      isOpen: () => boolean;
      open: () => void;
      isShared: () => boolean;
      nameOf: (person: Named) => string;
      /** Finds a participant in any room. */
      memberOf: (participant: string) => Named | undefined;
    },
  ) {
    this.client = new Chat(meeting);
    this.attachments = $state.raw(new Attachments(this.client.files));
    this.images = new ImageCache(this.client.files);
    this.uploading = new FileMessages(this.client, meeting, (message) => this.#tellOfFailure(message));
    meeting.on('phase', (phase) => {
      if (phase === 'ended') this.#cancelUploads();
    });
    meeting.on('room', (room) => {
      if (this.draft.trim() !== '') this.#draftRoom ??= this.#room;
      this.#room = room ?? 'main';
      // Cancel a public reply, because people in the new room can't see the original message.
      if (this.replyTo?.to === undefined) this.replyTo = undefined;
    });
    this.client.on('changed', ({ messages, outgoing, unread, typing, hasOlder, isLoaded }) => {
      const before = this.failed;
      Object.assign(this, { messages, outgoing, unread, typing, hasOlder, isLoaded });
      this.#tellOfFailures(before);
      // Nobody can reply to a message that was deleted.
      if (this.replyTo !== undefined && this.client.original(this.replyTo.id)?.deleted_by !== undefined)
        this.replyTo = undefined;
    });
    this.client.on('received', (entry) => this.#notify(entry));
  }

  /** The text in the input field. */
  get draft(): string {
    return this.#draft;
  }

  set draft(written: string) {
    this.#draft = written;
    if (written.trim() === '') this.#draftRoom = undefined;
  }

  /** Restores the draft and its recipient after a reload, and saves them for the next one. Call it after joining. */
  keepAcrossReload(): () => void {
    const saved = inTab.getJson(SAVED_KEY) as Saved | undefined;
    inTab.set(SAVED_KEY, undefined);
    if (saved !== undefined && saved.participant === this.meeting.participantId) {
      [this.#draftRoom, this.to, this.#mentions] = [saved.room, saved.to, saved.mentions];
      this.draft = saved.draft;
      if (saved.hadFocus) this.panel.open();
    }
    const save = (): void => {
      // An edit has the audience of its message, so it must not become a draft.
      const isEditing = this.editing !== undefined;
      inTab.setJson(SAVED_KEY, {
        participant: this.meeting.participantId,
        draft: isEditing ? this.#draftBefore : this.draft,
        to: this.to,
        room: this.#draftRoom ?? this.#room,
        mentions: isEditing ? this.#mentionsBefore : this.#mentions,
        hadFocus: !isEditing && document.activeElement?.matches('[data-main-field]') === true,
      } satisfies Saved);
    };
    addEventListener('pagehide', save);
    return () => removeEventListener('pagehide', save);
  }

  isOwn(entry: ChatEntry): boolean {
    return entry.participant_id === this.meeting.participantId;
  }

  senderOf({ participant_id: id, participant_name: name, unverified }: ChatEntry): string {
    return this.panel.nameOf({ id, name, unverified });
  }

  /** The name of a private message's recipient. A recipient who has left can read the message on returning. */
  recipientOf(participant: string): string {
    const member = this.panel.memberOf(participant);
    // The rest of the roster is still loading.
    if (member === undefined && this.meeting.isRosterPartial) return '…';
    return member === undefined ? chatText.absent : this.panel.nameOf(member);
  }

  /** Opens the panel to write to one person. */
  writeTo(participant: string): void {
    this.cancel();
    this.panel.open();
    this.address(participant);
  }

  /** Sets the recipient; undefined for everyone. */
  address(participant: string | undefined): void {
    this.to = participant;
    this.focusRequests++;
  }

  reply(entry: ChatEntry): void {
    this.cancel();
    this.replyTo = entry;
    // A reply to a private message stays private.
    if (entry.to !== undefined) this.to = this.isOwn(entry) ? entry.to : entry.participant_id;
    this.focusRequests++;
  }

  edit(entry: ChatEntry): void {
    this.cancel();
    [this.#draftBefore, this.#mentionsBefore] = [this.draft, this.#mentions];
    this.editing = entry;
    this.draft = entry.message;
    this.#mentions = entry.mentions.flatMap((id) => this.#writtenIn(entry.message, id));
    this.focusRequests++;
  }

  /** Cancels a reply or an edit. */
  cancel(): void {
    if (this.editing !== undefined) [this.draft, this.#mentions] = [this.#draftBefore, this.#mentionsBefore];
    this.editing = this.replyTo = undefined;
  }

  mention(mention: Mention): void {
    this.#mentions.push(mention);
  }

  /** Attaches files to the draft, and starts uploading them. */
  attach({ files, hasFolder }: DroppedFiles): void {
    this.panel.open();
    if (this.editing !== undefined) this.cancel();
    const fit = this.attachments.add(files);
    this.attachmentProblem = !fit ? filesText.tooMany(MAX_FILES) : hasFolder ? filesText.folder : '';
    this.focusRequests++;
  }

  /** Like `attach`, for files from outside the composer. If they are not allowed, a notice says why. */
  attachIfAllowed(dropped: DroppedFiles, permissions: Permissions): void {
    if (permissions.allows('chat') && permissions.allows('share_files')) this.attach(dropped);
  }

  /**
   * Sends the draft, or saves the edit. A message that fails stays in `outgoing`; a failed edit throws a
   * `PlenaryError`.
   */
  async submit(): Promise<void> {
    const message = this.draft.trim();
    const { editing, replyTo, to, attachments } = this;
    const hasFiles = editing === undefined && attachments.list.length > 0;
    if ((message === '' && !hasFiles) || message.length > MAX_LENGTH) return;
    const mentions = mentionedIn(message, this.#mentions);
    if (editing !== undefined) {
      await this.client.edit(editing.id, message, mentions);
      if (this.editing === editing) this.cancel();
      return;
    }
    // If the draft was started in another room, the server rejects it, and the user is asked whether to send it here.
    const room = this.#draftRoom;
    this.draft = '';
    this.replyTo = undefined;
    this.#mentions = [];
    const options = { to, replyTo: replyTo?.id, mentions, room };
    if (!hasFiles) return this.client.send(message, options).catch(() => undefined);
    this.attachments = new Attachments(this.client.files);
    this.attachmentProblem = '';
    return this.uploading.send(new FileMessage(message, options, attachments));
  }

  /** The panel shows failures beside the messages, so a notice is needed only while it is closed. */
  #tellOfFailures(before: readonly OutgoingMessage[]): void {
    const error = this.failed.findLast((message) => !before.includes(message))?.error;
    if (error !== undefined && !this.panel.isOpen())
      this.notices.show({ key: NOT_SENT, title: chatText.notSent, text: chatError(error), panel: CHAT, stays: true });
    else if (this.failed.length === 0 && before.length > 0) this.dismissFailures();
  }

  #tellOfFailure({ attachments, isElsewhere }: FileMessage): void {
    const error = attachments.list.find((attachment) => attachment.error !== undefined)?.error;
    if (!this.panel.isOpen())
      this.notices.show({
        key: NOT_SENT,
        title: chatText.notSent,
        text: isElsewhere ? filesText.otherRoom : fileError(error),
        panel: CHAT,
        stays: true,
      });
  }

  /** Cancels all uploads, because files can't be sent after the call has ended. */
  #cancelUploads(): void {
    this.attachments.clear();
    for (const message of this.uploading.list) this.uploading.discard(message);
  }

  /** Dismisses the notice about failed messages, which the panel now shows. */
  dismissFailures(): void {
    this.notices.dismiss(NOT_SENT);
  }

  /** Dismisses the notices about received messages, which the panel now shows. */
  dismissReceived(): void {
    this.notices.dismiss(CHAT);
    this.notices.dismiss(BROADCAST);
  }

  /** Finds how a message spells a mentioned participant's name: with or without the number for duplicates. */
  #writtenIn(message: string, id: string): Mention[] {
    const member = id === EVERYONE ? { id, name: id } : this.meeting.participants.get(id);
    if (member === undefined) return [];
    const name = this.panel.nameOf({ id, name: member.name });
    return [{ id, name: message.includes(`@${name}`) ? name : member.name }];
  }

  #notify(entry: ChatEntry): void {
    if (this.panel.isOpen()) return;
    const original = entry.reply_to === undefined ? undefined : this.client.original(entry.reply_to);
    if (!this.#limit.allows(isForUs(entry, this.meeting.participantId, original), performance.now())) return;
    const audience =
      entry.to !== undefined ? chatText.privateToYou : entry.to_all_rooms ? chatText.toAllRooms : undefined;
    const title = audience === undefined ? this.senderOf(entry) : `${this.senderOf(entry)} (${audience})`;
    const isHidden = entry.to !== undefined && this.panel.isShared();
    const notice = { title, text: isHidden ? '' : summaryOf(entry), panel: CHAT };
    // A host's broadcast gets its own notice key, so that other messages don't replace its notice.
    this.notices.show(entry.to_all_rooms ? { ...notice, key: BROADCAST, stays: true } : { ...notice, key: CHAT });
  }
}
