// The menu entries that download the chat as a file.
import type { MenuAction } from '../../ui/menu-item';
import { saveFile } from '../../ui/save-file';
import { tableOptions } from '../../ui/table-options';
import type { ChatState } from './chat.svelte';
import { chatFile } from './chat-file';
import { chatText } from './en';

const FORMATS = [
  { format: 'text', extension: 'txt' },
  { format: 'csv', extension: 'csv' },
  { format: 'json', extension: 'json' },
] as const;

/** `attempt` runs a download, and shows its progress and its error. */
export function saveActions(
  chat: ChatState,
  isEncrypted: boolean,
  attempt: (save: () => Promise<void>) => void,
): MenuAction[] {
  return FORMATS.filter(({ format }) => format === 'text' || !isEncrypted).map(({ format, extension }) => ({
    name: `save-${format}`,
    label: chatText.saveAs[format],
    icon: 'download',
    run: () =>
      attempt(async () => {
        const { timezone, delimiter } = tableOptions();
        const file = isEncrypted ? decryptedFile(chat) : chat.client.export(format, timezone, delimiter);
        saveFile(await file, chatText.fileName(extension));
      }),
  }));
}

/** The server's export of an encrypted chat has only ciphertext. */
async function decryptedFile({ client }: ChatState): Promise<Blob> {
  while (client.hasOlder && client.messages.length > 0) await client.loadOlder();
  return chatFile(client.messages);
}
