<script lang="ts">
  // Offers the user's copy of the notes, if it has changes that were not saved.
  import { Copier } from '../../ui/copier.svelte';
  import { returnFocus } from '../../ui/keep-focus';
  import type { NotesConnection } from './connection.svelte';
  import { notesPanelText as words } from './en-live';

  let { connection }: { connection: NotesConnection } = $props();

  const copier = new Copier(words.copy);
  const { unsaved } = $derived(connection);
</script>

{#if unsaved}
  <div class="unsaved warn-colours" data-testid="notes-refused" {@attach returnFocus}>
    <p><strong>{words.refused}</strong><br />{unsaved.reason}</p>
    <div class="control-row">
      <button
        type="button"
        class="button small"
        data-testid="notes-copy"
        onclick={() => void copier.copy(unsaved.text)}
      >
        {copier.isCopied ? words.copied : words.copy}
      </button>
      <button type="button" class="button plain small" data-testid="notes-dismiss" onclick={() => connection.dismiss()}>
        {words.dismiss}
      </button>
    </div>
  </div>
{/if}

<style>
  .unsaved {
    width: 100%;
    padding: 0.5rem 1rem;
    text-align: start;
  }

  p {
    padding-bottom: 0.4rem;
    font-size: 0.86rem;
  }
</style>
