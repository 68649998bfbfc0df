// English texts for shared notes that every call needs. The others are in `en-live.ts`.
import { translated } from '../../text/translation';

export const notesText = translated('notes', { title: 'Notes' });
