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

export class NotesConnection {
  /** Undefined while the notes are loading. */
  doc = $state.raw<Y.Doc | undefined>();
  status = $state<NotesStatus>('loading');
  /** Why the notes can't be opened. */
  error = $state<string | undefined>();
  /** The user's copies of the notes with edits that were refused, until the user dismisses them. */
  refused = $state.raw<{ reason: string; text: string } | undefined>();
  #notes: OpenNotes<Y.Doc> | undefined;
  #isOpening = false;
  #wasOffline = false;
  #views = 0;

  constructor(
    private readonly meeting: Meeting,
    private readonly notices: Notices,
  ) {}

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
      notes.on('refused', ({ error, text }) => this.#keep(notesErrorMessage(error), text));
      this.#update();
    } catch (error) {
      this.error = callErrorMessage(error);
    } finally {
      this.#isOpening = false;
    }
  }

  dismiss(): void {
    this.refused = undefined;
    this.notices.dismiss(NOTES);
    this.#update();
  }

  #keep(reason: string, text: string): void {
    this.refused = { reason, text: this.refused === undefined ? text : `${this.refused.text}\n\n${text}` };
    if (this.#views > 0) announce(`${words.refused}. ${reason}`);
    else this.notices.show({ key: NOTES, title: words.refused, text: reason, panel: NOTES, stays: true });
  }

  #update(): void {
    const hasUnsavedEdits = this.#notes?.hasUnsavedEdits === true;
    // The call's own warning ends with the call, whose next join would still save the edits.
    if (hasUnsavedEdits || this.refused !== undefined) addEventListener('beforeunload', warn);
    else removeEventListener('beforeunload', warn);
    if (this.#views === 0 && !hasUnsavedEdits) {
      this.#notes?.close();
      this.#notes = undefined;
    }
    const notes = this.#notes;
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
