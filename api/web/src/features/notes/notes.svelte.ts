// What every call knows about shared notes. Their text and its code arrive only when they are opened.
import type { Meeting, NotesInfo } from '@plenary/client';

import type { NotesConnection } from './connection.svelte';
import type UnsavedNotes from './UnsavedNotes.svelte';

/** The name of the panel. */
export const NOTES = 'notes';

export class NotesState {
  /** The notes of the user's room, once somebody has opened them. */
  current = $state.raw<NotesInfo | undefined>();
  /** The panel and the tile share it. */
  connection: NotesConnection | undefined;
  /** For the page after the call, which may be offline and unable to load it. */
  Unsaved: typeof UnsavedNotes | undefined;

  constructor(readonly meeting: Meeting) {
    meeting.notes.on('changed', (notes) => (this.current = notes));
  }
}
