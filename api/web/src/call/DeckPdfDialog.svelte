<script lang="ts">
  // The PDF of a deck during a call. Handing it out sends it to everyone in the chat.
  import { Slides } from '@plenary/client';

  import { CHAT } from '../features/chat/chat.svelte';
  import { Attachments } from '../features/files/attachments.svelte';
  import { FileMessage } from '../features/files/file-messages.svelte';
  import { mayHandOut } from '../features/slides/deck-actions';
  import PdfDialog from '../features/slides/PdfDialog.svelte';
  import { mayPresent } from '../features/whiteboards/decks';
  import type { Call } from './call.svelte';

  let { call, onclose }: { call: Call; onclose: () => void } = $props();

  const { meeting, permissions, roster, whiteboards } = $derived(call);
  const deck = $derived(whiteboards.exported);

  function handOut(file: File): void {
    const attachments = new Attachments(call.chat.client.files);
    attachments.add([file]);
    void call.chat.uploading.send(new FileMessage('', {}, attachments));
    // The chat shows the progress of the upload.
    call.openPanel = CHAT;
  }
</script>

{#if deck}
  <PdfDialog
    slides={new Slides(meeting)}
    {deck}
    hasAll={mayPresent(deck, permissions, roster.selfId)}
    onhandout={mayHandOut(call, deck) ? handOut : undefined}
    {onclose}
  />
{/if}
