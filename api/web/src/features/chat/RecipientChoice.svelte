<script lang="ts">
  // A searchable list of recipients.
  import type { Member } from '@plenary/client';
  import { onMount, untrack } from 'svelte';

  import { isComposing } from '../../ui/composing';
  import Icon from '../../ui/Icon.svelte';
  import Option from '../../ui/Option.svelte';
  import { peopleText } from '../participants/en';
  import { findPeople } from '../participants/people';
  import PersonName from '../participants/PersonName.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import type { ChatState } from './chat.svelte';
  import { chatText } from './en';

  interface Props {
    chat: ChatState;
    roster: Roster;
    /** Whether the user may write to a person privately. */
    isAllowed: (member: Member) => boolean;
    /** Called with a participant id; undefined for everyone. */
    onchoose: (participant: string | undefined) => void;
    oncancel: () => void;
  }

  let { chat, roster, isAllowed, onchoose, oncancel }: Props = $props();

  /** The maximum number of rows. More would be slow to render, and nobody would read them. */
  const MAX_SHOWN = 50;

  let search = $state('');
  let field: HTMLInputElement | undefined = $state();
  let list: HTMLUListElement | undefined = $state();

  // The roster is untracked: if people joining or leaving reordered the rows, a click could hit the wrong person.
  const found = $derived.by(() => {
    const wanted = search;
    if (roster.isPartial) return [];
    return untrack(() =>
      findPeople(
        [...roster.participants.values()].filter((member) => member.id !== roster.selfId && isAllowed(member)),
        (member) => roster.nameOf(member),
        wanted,
      ),
    );
  });
  /** `undefined` stands for everyone. */
  const options: (Member | undefined)[] = $derived([
    ...(search.trim() === '' ? [undefined] : []),
    ...found.slice(0, MAX_SHOWN),
  ]);
  /** The selected index. */
  let current = $state(0);

  onMount(() => roster.demand.need());
  onMount(() => {
    current = Math.max(
      0,
      options.findIndex((member) => member?.id === chat.to),
    );
    // On phones, focus the list instead of the field, since the keyboard would cover the list.
    (matchMedia('(pointer: fine)').matches ? field : list)?.focus();
  });

  function onkeydown(event: KeyboardEvent): void {
    if (isComposing(event)) return;
    const last = options.length - 1;
    if (event.key === 'ArrowDown') current = current === last ? 0 : current + 1;
    else if (event.key === 'ArrowUp') current = current === 0 ? last : current - 1;
    else if (event.key === 'Enter' && last >= 0) onchoose(options[current]?.id);
    else if (event.key === 'Escape') oncancel();
    else if (event.key !== 'Enter') return;
    event.preventDefault();
  }
</script>

<div class="choice outlined flex-column" data-testid="recipients">
  <input
    type="search"
    class="text-input"
    role="combobox"
    autocomplete="off"
    placeholder={peopleText.search}
    aria-label={peopleText.search}
    aria-autocomplete="list"
    aria-expanded="true"
    aria-controls="recipients"
    aria-activedescendant={options.length === 0 ? undefined : `recipient-${String(current)}`}
    data-testid="search-recipients"
    bind:this={field}
    bind:value={search}
    oninput={() => (current = 0)}
    {onkeydown}
  />
  <div class="found">
    <ul
      id="recipients"
      role="listbox"
      tabindex="-1"
      aria-label={chatText.recipients}
      aria-activedescendant={options.length === 0 ? undefined : `recipient-${String(current)}`}
      bind:this={list}
      {onkeydown}
    >
      {#each options as member, index (member?.id ?? '')}
        <Option id="recipient-{index}" isCurrent={index === current} onchoose={() => onchoose(member?.id)}>
          {#if member}
            <PersonName {roster} {member} />
          {:else}
            <span class="everyone centred">
              <Icon name="people" size={20} />
            </span>{chatText.everyone}
          {/if}
        </Option>
      {/each}
    </ul>
    {#if found.length === 0 && !roster.isPartial && search.trim() !== ''}<p class="quiet" role="status">
        {peopleText.nobodyFound}
      </p>{/if}
    {#if found.length > MAX_SHOWN}<p class="quiet">{peopleText.moreFound(found.length - MAX_SHOWN)}</p>{/if}
  </div>
</div>

<style>
  .choice {
    width: 100%;
    min-height: 0;
    margin-bottom: 0.3rem;
  }

  input {
    flex: none;
    margin: 0.3rem;
  }

  .found {
    max-height: 15rem;
    overflow: auto;
    overscroll-behavior: contain;
  }

  ul {
    margin: 0;
    padding: 0 0.3rem 0.3rem;
    list-style: none;
  }

  .everyone {
    width: 2rem;
  }

  p {
    padding: 0.3rem 0.8rem 0.5rem;
    font-size: 0.86rem;
  }
</style>
