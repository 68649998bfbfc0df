<script lang="ts">
  // Marks a chat message that wasn't encrypted or can't be decrypted.
  import type { ChatEntry } from '@plenary/client';

  import Icon from '../../ui/Icon.svelte';
  import { markOf } from './message-mark';

  let { entry }: { entry: Pick<ChatEntry, 'encryption' | 'files'> } = $props();

  const mark = $derived(markOf(entry));
</script>

{#if mark}
  <small class="small-print" data-testid="message-encryption">
    <Icon name={entry.encryption === 'unreadable' ? 'warning' : 'unlock'} size={14} />{mark}
  </small>
{/if}

<style>
  small {
    display: grid;
    grid-template-columns: 14px minmax(0, 1fr);
    gap: 0.3rem;
    line-height: 1.2;
  }
</style>
