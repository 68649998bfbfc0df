<script lang="ts">
  // The content of the notes' tile on the stage.
  import type { ComponentProps } from 'svelte';

  import EncryptionNote from '../encryption/EncryptionNote.svelte';
  import { notesText } from './en';
  import NotesView from './NotesView.svelte';

  let props: ComponentProps<typeof NotesView> = $props();
</script>

<NotesView {...props}>
  {#snippet heading()}
    <h2>{notesText.title}</h2>
    <EncryptionNote about="notes" isShort />
  {/snippet}
</NotesView>

<style>
  h2 {
    margin-inline-end: 0.5rem;
    font-size: 0.92rem;
  }
</style>
