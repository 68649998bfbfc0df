// The panel and the tile of shared notes, with Yjs and the editor. They form one chunk, which is loaded on first use.
import { translateGroups } from '../../ui/live-texts';
import { notesPanelText } from './en-live';

export { default as NotesPanel } from './NotesPanel.svelte';
export { default as NotesTile } from './NotesTile.svelte';

export const loadTexts = (): Promise<void> => translateGroups({ notesPanel: notesPanelText });
