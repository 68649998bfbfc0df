<script lang="ts">
  // Marks a chat message that wasn't encrypted or can't be decrypted.
  import type { ChatEntry } from '@plenary/client';

  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';

  let { entry }: { entry: Pick<ChatEntry, 'encryption' | 'files'> } = $props();

  const words = text.encryption;
  const mark = $derived.by(() => {
    const { encryption, files } = entry;
    if (encryption === 'encrypted') return files.length > 0 ? words.notes.files : undefined;
    return encryption && words.messages[encryption];
  });
</script>

{#if mark}
  <small data-testid="message-encryption">
    <Icon name={entry.encryption === 'unreadable' ? 'warning' : 'unlock'} size={14} />{mark}
  </small>
{/if}

<style>
  small {
    display: grid;
    grid-template-columns: 14px minmax(0, 1fr);
    gap: 0.3rem;
    color: var(--quiet);
    font-size: 0.8rem;
    line-height: 1.2;
  }
</style>
