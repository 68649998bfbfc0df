// The editor's texts. They are reactive, because they are in English until their translation has loaded.
import { language } from '../../../text';
import { translateLive } from '../../../text/live';
import { notesEditorText } from '../en-editor';

export const editorTexts = $state({ notesEditor: notesEditorText });

void translateLive(editorTexts, [language]);
