<script lang="ts">
  // The actions on a message: react, reply, edit, delete.
  import type { ChatEntry } from '@plenary/client';
  import { onMount } from 'svelte';

  import { text } from '../../text';
  import Confirmation from '../../ui/Confirmation.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { reactionsText } from '../reactions/en';
  import { REACTIONS } from '../reactions/reactions.svelte';
  import type { ChatState } from './chat.svelte';
  import EmojiPicker from './EmojiPicker.svelte';
  import { chatText } from './en';
  import type { MessageRights } from './message-rights';

  interface Props {
    chat: ChatState;
    entry: ChatEntry;
    may: MessageRights;
    /** Shows the error if the request fails. */
    attempt: (request: Promise<void>) => void;
    onclose: () => void;
  }

  let { chat, entry, may, attempt, onclose }: Props = $props();

  let showsAll = $state(false);
  let confirms = $state(false);
  let bar: HTMLDivElement | undefined = $state();
  onMount(() => bar?.querySelector('button')?.focus());

  function react(emoji: string): void {
    attempt(chat.client.react(entry.id, emoji, !entry.mine.includes(emoji)));
    onclose();
  }

  /** Closes the actions, and starts a reply or an edit in the input field. */
  function write(begin: () => void): void {
    onclose();
    begin();
  }

  function remove(): void {
    attempt(chat.client.delete(entry.id));
    onclose();
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== 'Escape' || event.defaultPrevented) return;
    event.preventDefault();
    onclose();
  }
</script>

<div
  class="bar outlined wrap-row"
  class:asks={confirms}
  role="toolbar"
  tabindex="-1"
  aria-label={chatText.actions(chat.senderOf(entry))}
  data-testid="message-actions"
  bind:this={bar}
  {onkeydown}
>
  {#if confirms}
    <Confirmation
      question={chatText.confirmDelete}
      confirm={text.controls.delete}
      testid="confirm-delete"
      onconfirm={remove}
      oncancel={onclose}
    />
  {:else}
    {#if may.react}
      <div>
        {#each REACTIONS as emoji (emoji)}
          <button
            type="button"
            class="emoji icon-button hover-fill"
            aria-label={reactionsText.names[emoji]}
            title={reactionsText.names[emoji]}
            aria-pressed={entry.mine.includes(emoji)}
            onclick={() => react(emoji)}
          >
            {emoji}
          </button>
        {/each}
        <IconButton
          icon="smile"
          label={chatText.moreEmojis}
          aria-expanded={showsAll}
          onclick={() => (showsAll = !showsAll)}
        />
      </div>
    {/if}
    <div>
      {#if may.reply}
        <IconButton icon="reply" label={chatText.reply} testid="reply" onclick={() => write(() => chat.reply(entry))} />
      {/if}
      {#if may.edit}
        <IconButton icon="edit" label={chatText.edit} testid="edit" onclick={() => write(() => chat.edit(entry))} />
      {/if}
      {#if may.delete}
        <IconButton icon="delete" label={text.controls.delete} testid="delete" onclick={() => (confirms = true)} />
      {/if}
    </div>
  {/if}
</div>
{#if showsAll && may.react}<EmojiPicker onpick={react} onclose={() => (showsAll = false)} />{/if}

<style>
  .bar {
    margin: 0.2rem 0;
    outline: none;
  }

  /* If the actions don't fit on one line, the reactions wrap onto a separate line. */
  .bar > div {
    display: flex;
  }

  .asks {
    padding-block: 0.4rem;
    padding-inline: 0.7rem 0.4rem;
  }

  .bar :global(.icon-button) {
    flex: initial;
  }

  button[aria-pressed='true'] {
    background: var(--sunken);
  }

  /* With a mouse, the buttons are small enough to fit in one row. */
  @media (hover: hover) {
    .bar :global(.icon-button) {
      width: 32px;
    }
  }

  .emoji {
    font-size: 1.25rem;
  }

  @media (hover: none) {
    .bar :global(.icon-button) {
      width: 44px;
      height: 44px;
    }
  }
</style>
