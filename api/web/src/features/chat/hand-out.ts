// Sends a file to everyone, without a text.
import { Attachments } from '../files/attachments.svelte';
import { FileMessage } from '../files/file-messages.svelte';
import type { ChatState } from './chat.svelte';

export function handOut(chat: ChatState, file: File): void {
  const attachments = new Attachments(chat.client.files);
  attachments.add([file]);
  void chat.uploading.send(new FileMessage('', {}, attachments));
}
