// The reactive state of open notes. They stay open while a view shows them, and until the user's edits are saved.
import type { Meeting, NotesStatus, OpenNotes } from '@plenary/client';
import * as Y from 'yjs';

import { callErrorMessage } from '../../rest/errors';
import { announce } from '../../ui/announce';
import type { Notices } from '../../ui/notices.svelte';
import { notesPanelText as words } from './en-live';
import { NOTES } from './notes.svelte';

export function notesErrorMessage(error: unknown): string {
  const { code = '' } = error as { code?: string };
  return (words.errors as Partial<Record<string, string>>)[code] ?? callErrorMessage(error);
}

/** The text of the notes as the user had it, and why it differs from the stored one. */
interface Copy {
  reason: string;
  text: string;
}

const joined = (older: Copy | undefined, { reason, text }: Copy): Copy => ({
  reason,
  text: older === undefined ? text : `${older.text}\n\n${text}`,
});

export class NotesConnection {
  /** Undefined while the notes are loading. */
  doc = $state.raw<Y.Doc | undefined>();
  status = $state<NotesStatus>('loading');
  /** Rises when somebody's text is erased. */
  erasures = $state(0);
  /** Why the notes can't be opened. */
  error = $state<string | undefined>();
  /** The user's copies of the notes with edits that were refused, until the user dismisses them. */
  #refused = $state.raw<Copy | undefined>();
  /** The user's copy with edits that were still unsaved when the call ended. Joining again may yet save them. */
  #stranded = $state.raw<Copy | undefined>();
  #notes: OpenNotes<Y.Doc> | undefined;
  #isOpening = false;
  #wasOffline = false;
  #views = 0;

  constructor(
    private readonly meeting: Meeting,
    private readonly notices: Notices,
  ) {
    // Later, when the open notes know which edits the node has taken.
    meeting.on('phase', () => queueMicrotask(() => this.#update()));
  }

  get unsaved(): Copy | undefined {
    return this.#stranded ? joined(this.#refused, this.#stranded) : this.#refused;
  }

  /** Keeps the notes open until the returned function is called. */
  use(): () => void {
    this.#views++;
    void this.open();
    return () => {
      this.#views--;
      // Later, because one view may be replacing another, and a component's teardown reads outdated state.
      queueMicrotask(() => this.#update());
    };
  }

  async open(): Promise<void> {
    if (this.#isOpening || (this.#notes !== undefined && this.#notes.error === undefined)) return;
    [this.#isOpening, this.#notes, this.error] = [true, undefined, undefined];
    try {
      const notes = (this.#notes = await this.meeting.notes.open(Y));
      notes.on('status', () => this.#update());
      notes.on('doc', () => this.#update());
      notes.on('erased', () => this.erasures++);
      notes.on('refused', ({ error, text }) => this.#keep(notesErrorMessage(error), text));
      this.#update();
    } catch (error) {
      this.error = callErrorMessage(error);
    } finally {
      this.#isOpening = false;
    }
  }

  dismiss(): void {
    this.#refused = undefined;
    if (this.#stranded) this.#close();
    this.notices.dismiss(NOTES);
    this.#update();
  }

  #keep(reason: string, text: string): void {
    this.#refused = joined(this.#refused, { reason, text });
    if (this.#views > 0) announce(`${words.refused}. ${reason}`);
    else this.notices.show({ key: NOTES, title: words.refused, text: reason, panel: NOTES, stays: true });
  }

  #close(): void {
    this.#notes?.close();
    this.#notes = undefined;
  }

  #update(): void {
    const hasUnsavedEdits = this.#notes?.hasUnsavedEdits === true;
    // The call's own warning ends with the call, whose next join would still save the edits.
    if (hasUnsavedEdits || this.#refused !== undefined) addEventListener('beforeunload', warn);
    else removeEventListener('beforeunload', warn);
    if (this.#views === 0 && !hasUnsavedEdits) this.#close();
    const notes = this.#notes;
    const isStranded = notes && hasUnsavedEdits && !['live', 'reconnecting'].includes(this.meeting.phase);
    this.#stranded = isStranded ? { reason: words.callEnded, text: notes.doc.getText('notes').toJSON() } : undefined;
    this.status = notes?.status ?? 'loading';
    this.doc = this.status === 'loading' ? undefined : notes?.doc;
    if (notes !== undefined) this.error = notes.error && callErrorMessage(notes.error);
    // Each keystroke changes the status, so screen readers get only the start and the end of a risk.
    if (this.status === 'offline' && hasUnsavedEdits && !this.#wasOffline) {
      this.#wasOffline = true;
      announce(words.offline);
    } else if (this.#wasOffline && !hasUnsavedEdits) {
      this.#wasOffline = false;
      if (this.status === 'saved') announce(words.savedAgain);
    }
  }
}

function warn(event: BeforeUnloadEvent): void {
  event.preventDefault();
}
