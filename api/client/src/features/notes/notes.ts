// The shared notes of a meeting. The code that synchronises their text is loaded when they are opened.
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { MeetingSettings, Member, NotesInfo } from '../../protocol/messages';
import type { NotesView } from '../../rest/generated';
import type { OpenNotes } from './open-notes';
import type { Yjs, YjsDoc } from './yjs';

export interface NotesEvents {
  /** The notes of our room have started or ended, or were shown or hidden. Not emitted for changes of their text. */
  changed: NotesInfo | undefined;
}

/** Whether a participant may edit notes. Notes would otherwise be a way around a closed chat or a hidden audience. */
export function mayEditNotes(settings: MeetingSettings, member: Member | undefined): boolean {
  if (member?.role !== 'attendee') return member !== undefined;
  return (['edit_notes', 'chat', 'see_attendees'] as const).every((one) => !settings.denied.includes(one));
}

/** Each room has one document for each occurrence. Methods other than `open` throw an `ApiError`. */
export class Notes extends Emitter<NotesEvents> {
  /** The notes of our room, once somebody has opened them. */
  current: NotesInfo | undefined;
  /** The node that we joined has not named the notes yet. */
  #isOutdated = false;
  #open: { close(): void } | undefined;

  constructor(private readonly meeting: Meeting) {
    super();
    meeting.on('joined', () => (this.#isOutdated = true));
    meeting.on('notes', ({ notes }) => this.#set(notes));
    // The node names the notes before `settings`, and omits the message if there are none.
    meeting.on('settings', () => {
      if (this.#isOutdated && this.current !== undefined) this.#set(undefined);
    });
  }

  /**
   * Opens the notes of our room, and starts them if it has none. `Y` is the `yjs` module. Resolves when the text has
   * arrived, and closes what an earlier call has returned. Throws a `PlenaryError` unless trying again could help.
   */
  async open<Doc extends YjsDoc>(Y: Yjs<Doc>): Promise<OpenNotes<Doc>> {
    const { OpenNotes } = await import('./open-notes');
    this.#open?.close();
    return new Promise((resolve, reject) => (this.#open = new OpenNotes(Y, this.meeting, { resolve, reject })));
  }

  /** The notes of all rooms and occurrences that we may read, oldest first. */
  async list(): Promise<NotesInfo[]> {
    return (await this.meeting.rest('GET', 'notes')).notes;
  }

  /** The text of notes, as formatted lines. This needs no Yjs. */
  async get(notes: string): Promise<NotesView> {
    return this.meeting.rest('GET', pathOf(notes));
  }

  async markdown(notes: string): Promise<Blob> {
    return this.meeting.download(`${pathOf(notes)}/export`);
  }

  /** Puts notes on the stage of their room. For hosts, co-hosts, and those who may share a screen there. */
  async show(notes: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(notes), { shown: true });
  }

  async hide(notes: string): Promise<void> {
    await this.meeting.rest('PATCH', pathOf(notes), { shown: false });
  }

  /** For hosts. Clients that have the notes open continue with empty ones. */
  async delete(notes: string): Promise<void> {
    await this.meeting.rest('DELETE', pathOf(notes));
  }

  #set(notes: NotesInfo | undefined): void {
    this.#isOutdated = false;
    this.current = notes;
    this.emit('changed', notes);
  }
}

function pathOf(notes: string): `notes/${string}` {
  return `notes/${encodeURIComponent(notes)}`;
}
