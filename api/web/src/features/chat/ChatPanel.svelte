<script lang="ts">
  // The chat panel: messages, typing indicator and input field.
  import { onMount, tick, untrack } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import Icon from '../../ui/Icon.svelte';
  import { usePanelMenu } from '../../ui/panel-menu';
  import type { BreakoutState } from '../breakouts/breakouts.svelte';
  import { useEncryption } from '../encryption/encryption.svelte';
  import EncryptionNote from '../encryption/EncryptionNote.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import Announcement from './Announcement.svelte';
  import type { ChatState } from './chat.svelte';
  import { chatError } from './chat-errors';
  import { rowsOf } from './chat-view';
  import ChatMessage from './ChatMessage.svelte';
  import Composer from './Composer.svelte';
  import { chatText } from './en';
  import OutgoingMessages from './OutgoingMessages.svelte';
  import { saveActions } from './save-chat';

  let {
    chat,
    breakouts,
    roster,
    permissions,
  }: { chat: ChatState; breakouts: BreakoutState; roster: Roster; permissions: Permissions } = $props();

  /** The number of messages rendered at first, so that the panel stays fast with thousands. More appear on demand. */
  const SHOWN = 100;
  /** If the list is scrolled to within this distance of the end, it scrolls automatically to new messages. */
  const END_PX = 60;
  /** The minimum list height for showing the jump-to-newest button, which would otherwise cover the messages. */
  const MIN_HEIGHT_PX = 100;

  let scroller: HTMLDivElement | undefined = $state();
  let list: HTMLOListElement | undefined = $state();
  // svelte-ignore state_referenced_locally
  const unreadAtFirst = chat.unread.length;
  let shown = $state(Math.max(SHOWN, unreadAtFirst));
  /** The height of the message list, in pixels. */
  let height = $state(0);
  let isAtEnd = $state(unreadAtFirst === 0);
  let isVisible = $state(!document.hidden);
  const requests = new Requests(chatError);
  /** The first message that arrived while the user was not reading. */
  let firstUnread = $state<number | undefined>();

  const denial = $derived(permissions.denial('chat'));
  /** A lock doesn't take the field away, so that it keeps the focus and the draft. */
  let hasField = $state(untrack(() => denial === undefined || chat.draft !== ''));
  $effect.pre(() => {
    if (denial === undefined) hasField = true;
  });
  /** A field that appears later must not take the focus from another. */
  const takesFocus = untrack(() => hasField && !chat.opensForReading);
  const entries = $derived(chat.messages.slice(-shown));
  const rows = $derived(rowsOf(entries, firstUnread));
  const hasOlder = $derived(chat.hasOlder || chat.messages.length > shown);
  const typing = $derived(chat.typing.flatMap((id) => roster.nameById(id) ?? []));

  $effect(() => {
    const [first] = chat.unread;
    if (first === undefined) return;
    if (isAtEnd && isVisible) chat.client.markRead();
    else firstUnread = first.sequence;
  });

  onMount(async () => {
    chat.opensForReading = false;
    chat.dismissFailures();
    chat.dismissReceived();
    await tick();
    const mark = scroller?.querySelector<HTMLElement>('.new');
    // Scroll to the unread marker, unless there are failed messages, which are at the end.
    if (scroller && mark && chat.failed.length === 0) scroller.scrollTop = mark.offsetTop - scroller.clientHeight / 3;
    else toEnd();
    onscroll();
  });

  // Keeps the end in view when the list grows or its container shrinks.
  $effect(() => {
    if (!scroller || !list) return;
    const observer = new ResizeObserver(() => isAtEnd && toEnd());
    observer.observe(scroller);
    observer.observe(list);
    return () => observer.disconnect();
  });

  // Scroll to a message that the user has just sent.
  // svelte-ignore state_referenced_locally
  let sending = chat.outgoing.length;
  $effect(() => {
    if (chat.outgoing.length > sending) toEnd();
    sending = chat.outgoing.length;
  });

  function toEnd(): void {
    scroller?.scrollTo({ top: scroller.scrollHeight });
  }

  function onscroll(): void {
    if (scroller === undefined) return;
    isAtEnd = scroller.scrollHeight - scroller.scrollTop - scroller.clientHeight < END_PX;
    if (isAtEnd) shown = SHOWN;
  }

  /** Shows earlier messages without moving the visible ones. */
  async function showOlder(): Promise<void> {
    const fromEnd = scroller === undefined ? 0 : scroller.scrollHeight - scroller.scrollTop;
    if (chat.messages.length <= shown) await chat.client.loadOlder();
    shown += SHOWN;
    isAtEnd = false;
    await tick();
    scroller?.scrollTo({ top: scroller.scrollHeight - fromEnd });
  }

  const attempt = (request: Promise<void>): void => void requests.run(request);

  /** Whether an export, which can take a while, is in progress. */
  let isSaving = $state(false);

  async function save(download: () => Promise<void>): Promise<void> {
    if (isSaving) return;
    isSaving = true;
    await requests.run(download());
    isSaving = false;
  }

  const encryption = useEncryption();
  usePanelMenu(() => saveActions(chat, encryption?.isOn === true, (download) => void save(download)));
</script>

<svelte:document onvisibilitychange={() => (isVisible = !document.hidden)} />

<div class="chat flex-column">
  <!-- Focusable, so that the keyboard can scroll it. -->
  <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
  <div
    class="scroller scroll-area inset-focus"
    role="region"
    aria-label={chatText.messages}
    tabindex="0"
    data-testid="chat-messages"
    bind:this={scroller}
    bind:clientHeight={height}
    {onscroll}
  >
    <EncryptionNote about="messages" />
    {#if hasOlder}
      <button type="button" class="older flex-row" data-testid="older" onclick={() => attempt(showOlder())}>
        {chatText.loadOlder}
      </button>
    {/if}
    {#if chat.messages.length === 0 && chat.outgoing.length === 0}
      <p class="empty quiet">
        {!chat.isLoaded ? chatText.loading : denial === undefined ? chatText.empty : chatText.emptyForReaders}
        {#if denial === undefined}<small>{chatText.formatting}</small>{/if}
      </p>
    {/if}
    <ol bind:this={list}>
      {#each rows as row (row.key)}
        {#if row.kind === 'day'}
          <li class="mark small-print">{chatText.day(row.day)}</li>
        {:else if row.kind === 'unread'}
          <li class="mark new small-print" data-testid="new-messages">{chatText.newMessages}</li>
        {:else}
          <ChatMessage {chat} {roster} {permissions} entry={row.entry} isFirst={row.isFirst} {attempt} />
        {/if}
      {/each}
      <OutgoingMessages {chat} />
    </ol>
  </div>
  {#if !isAtEnd && height >= MIN_HEIGHT_PX}
    <div class="over">
      <button type="button" class="newest flex-row" data-testid="newest" onclick={toEnd}>
        <Icon name="down" size={16} />{chatText.toNewest(chat.unread.length)}
      </button>
    </div>
  {/if}
  <p class="status truncate small-print" data-testid="typing">
    {isSaving ? chatText.savingChat : typing.length === 0 ? '' : chatText.typing(typing)}
  </p>
  {#if requests.error !== ''}<p class="error panel-error" role="alert">{requests.error}</p>{/if}
  {#if denial !== undefined}<p class="denied quiet" role="status" data-testid="chat-denied">{denial}</p>{/if}
  {#if hasField}<Composer
      {chat}
      {breakouts}
      {roster}
      {permissions}
      {attempt}
      {takesFocus}
      isLocked={denial !== undefined}
    />{/if}
  <Announcement {chat} />
</div>

<style>
  .chat {
    position: relative;
    height: 100%;
  }

  ol {
    margin: 0;
    padding: 0 0 0.5rem;
  }

  .mark {
    padding: 0.6rem 1rem 0.1rem;
    list-style: none;
    text-align: center;
  }

  .new {
    color: var(--accent);
    font-weight: 600;
  }

  .empty {
    padding: 2rem 1rem;
    text-align: center;
  }

  small {
    display: block;
    margin-top: 0.4rem;
  }

  .older,
  .newest {
    gap: 0.4rem;
    min-height: 36px;
    margin: 0 auto;
    padding: 0 0.9rem;
    border: 1px solid var(--line);
    border-radius: 18px;
    background: var(--surface);
    font-size: 0.86rem;
  }

  /* Zero height, so that a button of any height floats over the last messages. */
  .over {
    display: flex;
    align-items: flex-end;
    height: 0;
  }

  /* On touch screens, hide the button while a message's actions are open, since they could overlap. */
  @media (hover: none) {
    .scroller:has(:global([data-testid='message-actions'])) + .over {
      display: none;
    }
  }

  .newest {
    z-index: 1;
    margin-bottom: 6px;
    box-shadow: var(--lift);
  }

  /* The line keeps its height while it is empty, so that the messages don't jump. */
  .status {
    flex: none;
    height: 1.4rem;
    padding-inline: 1rem;
  }

  .denied {
    padding: 0.8rem 1rem;
    border-top: 1px solid var(--line);
  }

  .error {
    padding: 0 1rem;
  }
</style>
