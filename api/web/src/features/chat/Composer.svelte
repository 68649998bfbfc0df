<script lang="ts">
  // The chat's input field, with the recipient, the reply or edit target, and name completion.
  import { canModerate } from '@plenary/client';
  import { onMount, tick, untrack } from 'svelte';

  import { isComposing } from '../../ui/composing';
  import IconButton from '../../ui/IconButton.svelte';
  import Option from '../../ui/Option.svelte';
  import type { BreakoutState } from '../breakouts/breakouts.svelte';
  import AttachmentList from '../files/AttachmentList.svelte';
  import { pastedFiles } from '../files/dropped-files';
  import { filesText } from '../files/en';
  import type { Permissions } from '../moderation/permissions.svelte';
  import PersonName from '../participants/PersonName.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { MAX_LENGTH, type ChatState } from './chat.svelte';
  import EmojiPicker from './EmojiPicker.svelte';
  import { chatText } from './en';
  import { EVERYONE, matchingPeople, typedMention, type Mention } from './mentions';
  import Recipient from './Recipient.svelte';

  let {
    chat,
    breakouts,
    roster,
    permissions,
    attempt,
    takesFocus,
    isLocked,
  }: {
    chat: ChatState;
    breakouts: BreakoutState;
    roster: Roster;
    permissions: Permissions;
    attempt: (request: Promise<void>) => void;
    takesFocus: boolean;
    /** The user may not write now. */
    isLocked: boolean;
  } = $props();

  /** The maximum height of the field, in rows, in browsers that don't resize it to its text. */
  const MAX_ROWS = 6;

  let field: HTMLTextAreaElement | undefined = $state();
  let chooser: HTMLInputElement | undefined = $state();
  let cursor = $state(0);
  let showsEmojis = $state(false);
  /** The recipient list is open. */
  let isAddressing = $state(false);
  /** The selected index in the mention list. */
  let chosen = $state(0);
  /** The position of the @ whose mention list was dismissed. */
  let closedAt = $state(-1);

  const hasFiles = $derived(!chat.editing && chat.attachments.list.length > 0);
  const isTooLong = $derived(chat.draft.trim().length > MAX_LENGTH);
  const recipient = $derived(chat.to === undefined ? undefined : chat.recipientOf(chat.to));
  const mention = $derived(typedMention(chat.draft, cursor));
  const people = $derived.by(() => {
    if (mention === undefined || mention.at === closedAt || chat.to !== undefined) return [];
    void roster.isPartial; // Search again when the rest of the roster arrives.
    // Untracked: if people joining or leaving reordered the list, Enter could select the wrong person.
    return untrack(() => {
      const others = [...roster.participants.values()].filter(
        ({ id, telephone }) => id !== roster.selfId && !telephone,
      );
      const everyone = canModerate(roster.self) ? [{ id: EVERYONE, name: EVERYONE }] : [];
      return matchingPeople(mention.typed, others, everyone, (member) => roster.unmarkedNameOf(member));
    });
  });
  const current = $derived(Math.min(chosen, people.length - 1));
  $effect(() => (mention === undefined ? undefined : roster.demand.need()));

  onMount(() => {
    // Don't focus the field on phones, where the keyboard would cover the messages.
    if (takesFocus && matchMedia('(pointer: fine)').matches) void tick().then(() => field?.focus());
  });

  // Ignore requests from before the component was mounted.
  // svelte-ignore state_referenced_locally
  let focusRequests = chat.focusRequests;
  $effect(() => {
    if (chat.focusRequests === focusRequests) return;
    focusRequests = chat.focusRequests;
    void tick().then(() => field?.focus());
  });

  function submit(): void {
    if (isTooLong || isLocked) return;
    closedAt = -1;
    attempt(chat.submit());
    field?.focus();
  }

  function attach(files: File[]): void {
    if (permissions.allows('share_files')) chat.attach({ files, hasFolder: false });
  }

  function chooseFiles(): void {
    // Check the permission before the user browses for a file.
    if (permissions.allows('share_files')) chooser?.click();
  }

  function onfiles(event: Event & { currentTarget: HTMLInputElement }): void {
    attach([...(event.currentTarget.files ?? [])]);
    // Reset, so that the same file can be chosen again.
    event.currentTarget.value = '';
  }

  function onpaste(event: ClipboardEvent): void {
    const files = pastedFiles(event.clipboardData);
    if (files.length === 0 || chat.editing || isLocked) return;
    event.preventDefault();
    attach(files);
  }

  function complete(person: Mention): void {
    if (mention === undefined) return;
    // Close the list, so that Enter sends the message even if this name is a prefix of another name.
    closedAt = mention.at;
    const before = `${chat.draft.slice(0, mention.at)}@${person.name} `;
    chat.mention(person);
    void replace(before, chat.draft.slice(cursor));
  }

  function insert(emoji: string): void {
    showsEmojis = false;
    void replace(chat.draft.slice(0, cursor) + emoji, chat.draft.slice(cursor));
  }

  /** Sets the text before and after the cursor. */
  async function replace(before: string, after: string): Promise<void> {
    chat.draft = before + after;
    await tick();
    field?.focus();
    field?.setSelectionRange(before.length, before.length);
    cursor = before.length;
  }

  function oninput(): void {
    chosen = 0;
    readCursor();
    if (mention?.at !== closedAt) closedAt = -1;
    if (chat.editing === undefined) chat.client.notifyTyping(chat.draft.trim() !== '', chat.to);
  }

  function readCursor(): void {
    cursor = field?.selectionStart ?? 0;
  }

  function onkeydown(event: KeyboardEvent): void {
    if (isComposing(event)) return;
    const person = people[current];
    if (person !== undefined && handleList(event.key, person)) event.preventDefault();
    else if (event.key === 'Enter' && !event.shiftKey) {
      event.preventDefault();
      submit();
    } else if (event.key === 'Escape' && (chat.editing ?? chat.replyTo) !== undefined) {
      event.preventDefault();
      chat.cancel();
    }
  }

  /** Returns whether the mention list handled the key. */
  function handleList(key: string, person: Mention): boolean {
    if (key === 'ArrowDown') chosen = (current + 1) % people.length;
    else if (key === 'ArrowUp') chosen = (current + people.length - 1) % people.length;
    else if (key === 'Enter' || key === 'Tab') complete(person);
    else if (key === 'Escape') closedAt = mention?.at ?? -1;
    else return false;
    return true;
  }
</script>

<div class="composer flex-column">
  {#if showsEmojis}<EmojiPicker onpick={insert} onclose={() => ((showsEmojis = false), field?.focus())} />{/if}
  {#if people.length > 0}
    <ul id="mentions" role="listbox" aria-label={chatText.people} data-testid="mentions">
      {#each people as person, index (person.id)}
        {@const member = roster.participants.get(person.id)}
        <Option id="mention-{index}" isCurrent={index === current} onchoose={() => complete(person)}>
          {#if member}<PersonName {roster} {member} />{:else}{person.name}{/if}
        </Option>
      {/each}
    </ul>
  {/if}
  {#if chat.editing || chat.replyTo}
    <div class="about flex-row panel-hint" data-testid="about">
      <span class="truncate flex-fill">
        {chat.editing ? chatText.editing : chatText.replyingTo(chat.replyTo ? chat.senderOf(chat.replyTo) : '')}
      </span>
      <IconButton icon="close" size={16} label={chatText.cancel} look="" onclick={() => chat.cancel()} />
    </div>
  {/if}
  {#if !chat.editing}<Recipient
      {chat}
      {breakouts}
      {roster}
      {permissions}
      name={recipient}
      bind:isOpen={isAddressing}
    />{/if}
  {#if hasFiles}<AttachmentList attachments={chat.attachments} />{/if}
  {#if chat.attachmentProblem !== ''}<p class="panel-error" role="alert">{chat.attachmentProblem}</p>{/if}
  <form
    class:covered={isAddressing}
    onsubmit={(event) => {
      event.preventDefault();
      submit();
    }}
  >
    <textarea
      class="borderless flex-fill"
      rows={Math.min(MAX_ROWS, chat.draft.split('\n').length)}
      dir="auto"
      enterkeyhint="send"
      placeholder={chatText.write}
      aria-label={recipient === undefined ? chatText.write : chatText.writeTo(recipient)}
      aria-autocomplete="list"
      aria-controls={people.length > 0 ? 'mentions' : undefined}
      aria-activedescendant={people.length > 0 ? `mention-${String(current)}` : undefined}
      aria-invalid={isTooLong}
      readonly={isLocked}
      data-main-field
      data-testid="chat-field"
      bind:this={field}
      bind:value={chat.draft}
      {oninput}
      {onkeydown}
      onkeyup={readCursor}
      onclick={readCursor}
      {onpaste}></textarea>
    {#if !chat.editing}
      <input type="file" multiple hidden data-testid="choose-files" bind:this={chooser} onchange={onfiles} />
      <IconButton
        icon="attach"
        label={filesText.attach}
        look=""
        testid="attach"
        disabled={isLocked}
        onclick={chooseFiles}
      />
    {/if}
    <IconButton
      icon="smile"
      label={chatText.emojis}
      look=""
      aria-expanded={showsEmojis}
      disabled={isLocked}
      testid="emoji"
      onclick={() => (showsEmojis = !showsEmojis)}
    />
    <IconButton
      icon={chat.editing ? 'check' : 'send'}
      label={chat.editing ? chatText.save : chatText.send}
      look=""
      disabled={(chat.draft.trim() === '' && !hasFiles) || isTooLong || isLocked}
      testid="send"
      type="submit"
    />
  </form>
  {#if isTooLong}<p class="panel-error" role="alert">{chatText.tooLong(MAX_LENGTH)}</p>{/if}
</div>

<style>
  /* In a short window, the lists shrink to leave room for the field. */
  .composer {
    flex: 0 1 auto;
    min-height: 0;
    padding: 0.5rem 0.6rem max(0.6rem, env(safe-area-inset-bottom));
    border-top: 1px solid var(--line);
  }

  form {
    display: flex;
    flex: 0 1 auto;
    align-items: flex-end;
    min-height: 44px;
    border: 1px solid var(--line);
    border-radius: var(--radius-m);
    background: var(--ground);
  }

  /* On phones, hide the input field while the recipient list is open, because the list needs the space. */
  @media (pointer: coarse) {
    .covered {
      display: none;
    }
  }

  form:focus-within {
    border-color: var(--accent);
  }

  textarea {
    align-self: stretch;
    max-height: 9rem;
    padding: 0.55rem 0.7rem;
    color: inherit;
    font: inherit;
    field-sizing: content;
    outline: none;
    resize: none;
  }

  form > :global(.icon-button),
  .about > :global(.icon-button) {
    height: 42px;
  }

  form > :global([type='submit']:enabled) {
    color: var(--accent);
  }

  form > :global(:disabled) {
    opacity: 0.45;
  }

  .about {
    flex: none;
  }

  ul {
    max-height: 15rem;
    margin: 0 0 0.3rem;
    padding: 0.3rem;
    overflow: auto;
    border: 1px solid var(--line);
    border-radius: var(--radius-m);
    list-style: none;
  }

  p {
    padding: 0.3rem 0.2rem 0;
  }
</style>
