<script lang="ts">
  // The heading of the recap, with the switch between occurrences. The address names the occurrence and the tab.
  import type { HeldOccurrence, HeldOccurrenceList } from '@plenary/client';

  import { occurrenceAt } from '../../features/attendance/selection';
  import type { Entry } from '../../features/meetings/entry.svelte';
  import Card from '../../portal/Card.svelte';
  import { saverFor } from '../../portal/downloads';
  import Empty from '../../portal/Empty.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { linkSession } from '../../rest/join-link';
  import { linkTo } from '../../rest/link';
  import { range } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import { recapText as words } from './en-portal';
  import Occurrence from './Occurrence.svelte';

  let { entry, meeting, list }: { entry: Entry; meeting: string; list: HeldOccurrenceList } = $props();

  let search = $state(location.search);

  const query = $derived(new URLSearchParams(search));
  /** A preparation is listed only for hosts, for those who were there, and for a link to it. */
  const occurrences = $derived(
    list.occurrences.filter(
      (one) =>
        one.is_preparation !== true || (one.people ?? one.own_seconds) !== null || one.started_at === query.get('at'),
    ),
  );
  const { occurrence, isExact } = $derived(occurrenceAt(occurrences, query.get('at')));
  const place = $derived(occurrence === undefined ? 0 : occurrences.indexOf(occurrence));
  const link = $derived(linkTo(location.origin, meeting));
  const isSignedIn = $derived(entry.isKnown && !entry.api.person && !linkSession);

  const timeOf = (one: HeldOccurrence): string => {
    const time = range(one.started_at, one.ended_at);
    return one.is_preparation === true ? words.preparation(time) : time;
  };

  function addressOf(one: HeldOccurrence, tab: string | null): string {
    return `?${new URLSearchParams({ at: one.started_at, ...(tab !== null && { tab }) }).toString()}`;
  }

  function open(address: string): void {
    history.pushState(null, '', address);
    search = location.search;
  }

  function show(wanted: number): void {
    const one = occurrences[wanted];
    if (one !== undefined) open(addressOf(one, query.get('tab')));
  }
</script>

<svelte:window onpopstate={() => (search = location.search)} />

<PageHeader
  title={list.meeting_name}
  description={occurrence !== undefined && occurrences.length === 1 ? timeOf(occurrence) : ''}
>
  {#if list.is_live}<a class="button" href={link} data-testid="join">{words.join}</a>{/if}
  {#if isSignedIn}<a class="button plain" href="{link}/details" data-testid="details">{words.details}</a>{/if}
</PageHeader>

{#snippet step(to: number, label: string)}
  <!-- A disabled button would lose the focus at the end of the list. -->
  <button
    type="button"
    class="icon-button outlined"
    aria-label={label}
    title={label}
    aria-disabled={occurrences[to] === undefined}
    onclick={() => show(to)}
  >
    <Icon name="next" size={20} />
  </button>
{/snippet}

{#if occurrence === undefined}
  <Card>
    <Empty icon="calendar" title={list.is_live ? words.inProgress : words.notHeld} hint={words.notHeldHint}>
      {#if !list.is_live}<a class="button plain" href={link}>{words.openMeeting}</a>{/if}
    </Empty>
  </Card>
{:else}
  {#if occurrences.length > 1}
    <div class="switch">
      {@render step(place - 1, words.earlier)}
      <select class="text-input" aria-label={words.occurrence} data-testid="occurrence" bind:value={() => place, show}>
        {#each [...occurrences].reverse() as one, index (index)}
          <option value={occurrences.length - 1 - index}>{timeOf(one)}</option>
        {/each}
      </select>
      {@render step(place + 1, words.later)}
    </div>
    {#if !isExact}<p class="quiet" role="status">{words.otherDate}</p>{/if}
  {/if}
  {#key occurrence}
    <Occurrence
      {entry}
      {meeting}
      {occurrence}
      isLatest={occurrences.slice(place + 1).every((one) => one.is_preparation === true) && !list.is_live}
      hasSeveralDates={occurrences.filter((one) => one.is_preparation !== true).length > 1}
      save={saverFor(list.meeting_name, occurrence)}
      wanted={query.get('tab')}
      addressOf={(tab) => addressOf(occurrence, tab)}
      onopen={open}
    />
  {/key}
{/if}

<style>
  .switch {
    display: flex;
    gap: 0.5rem;
    max-width: 30rem;
  }

  select {
    flex: 1;
    min-width: 0;
    text-overflow: ellipsis;
  }

  button {
    flex: none;
    width: 44px;
    height: auto;
    min-height: 44px;
    padding: 0;
  }

  button:first-child :global(svg) {
    rotate: 180deg;
  }

  button[aria-disabled='true'] {
    opacity: 0.4;
    cursor: default;
  }

  /* On a phone, the date needs the whole width. */
  @media (max-width: 32rem) {
    button {
      display: none;
    }
  }
</style>
