<script lang="ts">
  // Raised hands and the latest chat messages, for a presenter who doesn't see the call's page.
  import { summaryOf } from '../../features/chat/chat-view';
  import { CHAT } from '../../features/chat/chat.svelte';
  import { chatText } from '../../features/chat/en';
  import { handsText } from '../../features/reactions/en';
  import Icon from '../../ui/Icon.svelte';
  import type { IconName } from '../../ui/icons';
  import type { Call } from '../call.svelte';

  let { call }: { call: Call } = $props();

  const MESSAGES = 2;

  const { chat, roster } = $derived(call);
  const [first] = $derived(roster.hands);
  // An open panel marks messages as read, although it may be in a hidden tab.
  const messages = $derived(
    (call.openPanel === CHAT ? chat.messages : chat.unread).filter((entry) => !chat.isOwn(entry)).slice(-MESSAGES),
  );

  function open(panel: string): void {
    window.focus();
    call.openPanel = panel;
  }
</script>

{#snippet line(icon: IconName, panel: string, title: string, words: string)}
  <button type="button" class="flex-row borderless hover-fill inset-focus" title={words} onclick={() => open(panel)}>
    <Icon name={icon} size={16} />
    <span class="truncate"><strong><bdi>{title}</bdi></strong> <bdi>{words}</bdi></span>
  </button>
{/snippet}

<div role="status" data-testid="floating-activity">
  {#if first}{@render line('hand', 'people', handsText.count(roster.hands.length), roster.nameOf(first))}{/if}
  {#each messages as entry (entry.id)}
    <!-- This window is visible in a shared screen, so it shows nothing of a private message. -->
    {#if entry.to === undefined}
      {@render line('chat', CHAT, chat.senderOf(entry), summaryOf(entry))}
    {:else}
      {@render line('chat', CHAT, chatText.privateToYou, '')}
    {/if}
  {/each}
</div>

<style>
  /* The height is fixed, so that the video doesn't move. */
  div {
    height: 4.875rem;
    overflow: hidden;
  }

  button {
    gap: 0.5rem;
    width: 100%;
    height: 1.625rem;
    padding: 0 0.6rem;
    font-size: 0.82rem;
  }

  button :global(svg) {
    flex: none;
  }
</style>
