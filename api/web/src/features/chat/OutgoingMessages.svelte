<script lang="ts">
  // Outgoing messages that the server has not stored yet. Each names the user as its sender, because it would otherwise
  // read as part of the message above.
  import { text } from '../../text';
  import AttachmentList from '../files/AttachmentList.svelte';
  import { filesText } from '../files/en';
  import type { ChatState } from './chat.svelte';
  import { chatError } from './chat-errors';
  import { chatText } from './en';
  import MessageHeader from './MessageHeader.svelte';
  import MessageText from './MessageText.svelte';

  let { chat }: { chat: ChatState } = $props();

  // Ignore the error here, because it is shown beside the message.
  const retry = (key: string): void => void chat.client.retry(key).catch(() => undefined);
</script>

{#snippet header(to: string | undefined)}
  <MessageHeader
    sender={text.tiles.you}
    recipient={to === undefined ? undefined : chatText.privateTo(chat.recipientOf(to))}
  />
{/snippet}

{#each chat.uploading.list as message (message)}
  <li data-testid="uploading">
    {@render header(message.options.to)}
    {#if message.text !== ''}<MessageText entry={{ message: message.text, mentions: [] }} />{/if}
    <AttachmentList attachments={message.attachments} />
    {#if message.isElsewhere}<small class="small-print error-text" role="alert">{filesText.otherRoom}</small>{/if}
    {#if message.isElsewhere || message.attachments.hasFailed}
      <button type="button" data-testid="send-again" onclick={() => void chat.uploading.send(message)}>
        {chatText.sendAgain}
      </button>
    {:else}
      <small class="small-print">{chatText.sending}</small>
    {/if}
    <button type="button" data-testid="discard" onclick={() => chat.uploading.discard(message)}>
      {chatText.discard}
    </button>
  </li>
{/each}
{#each chat.outgoing as { key, text: message, files = [], to, error } (key)}
  <li data-testid="outgoing">
    {@render header(to)}
    {#if message !== ''}<MessageText entry={{ message, mentions: [] }} />{/if}
    {#each files as { id, name } (id)}<p class="break-anywhere" dir="auto">{name}</p>{/each}
    {#if error}
      <small class="small-print error-text" role="alert">{chatText.notSent} {chatError(error)}</small>
      <button type="button" data-testid="send-again" onclick={() => retry(key)}>{chatText.sendAgain}</button>
      <button type="button" onclick={() => chat.client.discard(key)}>{chatText.discard}</button>
    {:else}
      <small class="small-print">{chatText.sending}</small>
    {/if}
  </li>
{/each}

<style>
  li {
    padding: 0.6rem 1rem 0.3rem;
    list-style: none;
  }

  [role='alert'] {
    display: block;
  }

  button {
    min-height: 32px;
    padding: 0 0.6rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-s);
    background: none;
    font-size: 0.86rem;
  }
</style>
