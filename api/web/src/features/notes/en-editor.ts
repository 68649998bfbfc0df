// English texts for the editor of shared notes. They are loaded on demand: it reads them from `editor/texts.svelte.ts`.
import { number } from '../../text/english';

export const notesEditorText = {
  toolbar: 'Formatting',
  tools: {
    paragraph: 'Normal text',
    heading1: 'Heading 1',
    heading2: 'Heading 2',
    heading3: 'Heading 3',
    bullet: 'Bulleted list',
    ordered: 'Numbered list',
    bold: 'Bold',
    italic: 'Italic',
    link: 'Link',
    undo: 'Undo',
    redo: 'Redo',
  },
  /** Screen readers say this after a shortcut. */
  turned: (tool: string, state: 'on' | 'off') => (state === 'on' ? `${tool} on` : `${tool} off`),
  address: 'Web or email address',
  linkHint: 'To open a link in the notes, click it, or move the cursor into it and press Alt + Enter.',
  badAddress: 'Enter a web address or an email address, without spaces.',
  saveLink: 'Save link',
  removeLink: 'Remove link',
  tooLong: (limit: number) =>
    `Nothing was pasted, because the text is too long. The character limit is ${number(limit)}.`,
};
