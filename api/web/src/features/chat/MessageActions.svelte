<script lang="ts">
  // The actions on a message: react, reply, edit, delete.
  import type { ChatEntry } from '@plenary/client';
  import { onMount } from 'svelte';

  import { text } from '../../text';
  import Confirmation from '../../ui/Confirmation.svelte';
  import Icon from '../../ui/Icon.svelte';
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
  class="bar outlined"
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
            class="emoji"
            aria-label={reactionsText.names[emoji]}
            title={reactionsText.names[emoji]}
            aria-pressed={entry.mine.includes(emoji)}
            onclick={() => react(emoji)}
          >
            {emoji}
          </button>
        {/each}
        <button
          type="button"
          aria-label={chatText.moreEmojis}
          title={chatText.moreEmojis}
          aria-expanded={showsAll}
          onclick={() => (showsAll = !showsAll)}
        >
          <Icon name="smile" size={20} />
        </button>
      </div>
    {/if}
    <div>
      {#if may.reply}
        <button
          type="button"
          aria-label={chatText.reply}
          title={chatText.reply}
          data-testid="reply"
          onclick={() => write(() => chat.reply(entry))}
        >
          <Icon name="reply" size={20} />
        </button>
      {/if}
      {#if may.edit}
        <button
          type="button"
          aria-label={chatText.edit}
          title={chatText.edit}
          data-testid="edit"
          onclick={() => write(() => chat.edit(entry))}
        >
          <Icon name="edit" size={20} />
        </button>
      {/if}
      {#if may.delete}
        <button
          type="button"
          aria-label={text.controls.delete}
          title={text.controls.delete}
          data-testid="delete"
          onclick={() => (confirms = true)}
        >
          <Icon name="delete" size={20} />
        </button>
      {/if}
    </div>
  {/if}
</div>
{#if showsAll && may.react}<EmojiPicker onpick={react} onclose={() => (showsAll = false)} />{/if}

<style>
  .bar {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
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

  button {
    display: grid;
    place-items: center;
    width: 40px;
    height: 40px;
    padding: 0;
    border: 0;
    border-radius: var(--radius-s);
    background: none;
  }

  button:hover,
  button[aria-pressed='true'] {
    background: var(--sunken);
  }

  /* With a mouse, the buttons are small enough to fit in one row. */
  @media (hover: hover) {
    button {
      width: 32px;
    }
  }

  .emoji {
    font-size: 1.25rem;
  }

  @media (hover: none) {
    button {
      width: 44px;
      height: 44px;
    }
  }
</style>
