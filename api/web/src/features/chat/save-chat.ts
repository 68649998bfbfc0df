// The menu entries that download the chat as a file.
import { text } from '../../text';
import type { MenuAction } from '../../ui/menu-item';
import { saveFile } from '../../ui/save-file';
import { tableOptions } from '../../ui/table-options';
import type { ChatState } from './chat.svelte';

const FORMATS = [
  { format: 'text', extension: 'txt' },
  { format: 'csv', extension: 'csv' },
  { format: 'json', extension: 'json' },
] as const;

/** `attempt` runs a download, and shows its progress and its error. */
export function saveActions(chat: ChatState, attempt: (save: () => Promise<void>) => void): MenuAction[] {
  return FORMATS.map(({ format, extension }) => ({
    name: `save-${format}`,
    label: text.chat.saveAs[format],
    icon: 'download',
    run: () =>
      attempt(async () => {
        const { timezone, delimiter } = tableOptions();
        saveFile(await chat.client.export(format, timezone, delimiter), text.chat.fileName(extension));
      }),
  }));
}
