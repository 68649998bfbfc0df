<script lang="ts">
  // The PDF of a deck during a call. Handing it out sends it to everyone in the chat.
  import { Slides } from '@plenary/client';

  import { CHAT } from '../features/chat/chat.svelte';
  import { handOut } from '../features/chat/hand-out';
  import { mayHandOut } from '../features/slides/deck-actions';
  import PdfDialog from '../features/slides/PdfDialog.svelte';
  import { mayPresent } from '../features/whiteboards/decks';
  import type { Call } from './call.svelte';

  let { call, onclose }: { call: Call; onclose: () => void } = $props();

  const { meeting, permissions, roster, whiteboards } = $derived(call);
  const deck = $derived(whiteboards.exported);

  function send(file: File): void {
    handOut(call.chat, file);
    // The chat shows the progress of the upload.
    call.openPanel = CHAT;
  }
</script>

{#if deck}
  <PdfDialog
    slides={new Slides(meeting)}
    {deck}
    hasAll={mayPresent(deck, permissions, roster.selfId)}
    onhandout={mayHandOut(call, deck) ? send : undefined}
    {onclose}
  />
{/if}
