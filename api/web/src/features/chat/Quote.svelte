<script lang="ts">
  // A one-line quote of the message being replied to.
  import type { ChatState } from './chat.svelte';
  import { summaryOf } from './chat-view';
  import { chatText } from './en';

  let { chat, id }: { chat: ChatState; id: string } = $props();

  const original = $derived.by(() => {
    // The library is not reactive, so read `messages` to update the quote when they change.
    void chat.messages;
    return chat.client.original(id);
  });
</script>

{#if original !== undefined}
  <blockquote class="truncate panel-hint" data-testid="quote">
    {#if original === null || original.deleted_by !== undefined}
      {chatText.originalGone}
    {:else}
      <strong><bdi>{chat.senderOf(original)}</bdi></strong> <bdi>{summaryOf(original)}</bdi>
    {/if}
  </blockquote>
{/if}

<style>
  blockquote {
    margin: 0.15rem 0;
    padding-inline-start: 0.5rem;
    border-inline-start: 3px solid var(--line);
  }
</style>
