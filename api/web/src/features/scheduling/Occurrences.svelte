<script lang="ts">
  // The upcoming occurrences of a series. Hosts can prepare, move, cancel and restore each of them.
  import type { Occurrence, Recurrence } from '@plenary/client';
  import { untrack } from 'svelte';
  import { tick } from 'svelte';

  import ActionDialog from '../../portal/ActionDialog.svelte';
  import Card from '../../portal/Card.svelte';
  import { ignoreFailedRequest } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { portalText } from '../../text/portal';
  import { dateTime, range } from '../../text/time';
  import Dialog from '../../ui/Dialog.svelte';
  import { isPlannedFor } from '../../ui/planned-dates';
  import { preparationText } from '../preparation/en-portal';
  import Materials from '../preparation/Materials.svelte';
  import type { Materials as Found, Prepared } from '../preparation/prepared.svelte';
  import { schedulingText } from './en-portal';
  import { schedulingError } from './errors';
  import type { Details } from './meeting-details.svelte';
  import MoveOccurrence from './MoveOccurrence.svelte';
  import { type Row, rowsOf } from './occurrence-rows';

  interface Props {
    details: Details;
    recurrence: Recurrence;
    prepared: Prepared;
    sendsMail: boolean;
  }

  let { details, recurrence, prepared, sendsMail }: Props = $props();

  const words = schedulingText.occurrences;
  const requests = new Requests(schedulingError);
  const { scheduling, meeting } = $derived(details);
  const rows = $derived(rowsOf(details.upcoming, recurrence, details.hasMore, Date.now()));
  const notifies = $derived(sendsMail && details.list.invitees.length > 0);

  const starts = $derived(details.upcoming.map(({ id }) => id));
  const materialsOf = ({ id }: Occurrence): Found => prepared.where((date) => isPlannedFor(date, id, starts));

  // What is prepared follows a date that was moved.
  let known = untrack(() => recurrence);
  $effect(() => {
    if (recurrence !== known) prepared.load().catch(ignoreFailedRequest);
    known = recurrence;
  });

  let preparing = $state.raw<Occurrence | undefined>();
  let moving = $state.raw<Occurrence | undefined>();
  let cancelling = $state.raw<Occurrence | undefined>();
  let status = $state('');
  let list: HTMLElement | undefined = $state();

  async function change(request: Promise<unknown>, done: string): Promise<void> {
    status = '';
    await details.change(request);
    [status, moving, cancelling] = [done, undefined, undefined];
    // The button that had the focus is gone.
    await tick();
    list?.focus({ preventScroll: true });
  }

  const restore = ({ id }: Occurrence): void =>
    void requests.create(() => change(scheduling.restoreOccurrence(meeting.id, id), words.done.restored));
</script>

{#snippet action(label: string, row: Row, testid: string, onclick: () => unknown)}
  <button
    type="button"
    class="button plain small"
    aria-label={words.action(label, dateTime(row.start_time))}
    data-testid={testid}
    {onclick}
  >
    {label}
  </button>
{/snippet}

{#if rows.length > 0}
  <Card title={words.title} testid="occurrences">
    {#snippet actions()}<p class="quiet" role="status">{status}</p>{/snippet}
    <ul class="bare-list" tabindex="-1" aria-label={words.title} bind:this={list}>
      {#each rows as row (row.id)}
        {@const { decks, polls, groups } = materialsOf(row)}
        <li class="wrap-row" data-testid="occurrence">
          <div class="when">
            <time datetime={row.start_time} class:cancelled={row.isCancelled}>
              {range(row.start_time, row.end_time)}
            </time>
            {#if row.isCancelled}<span class="badge danger">{words.cancelled}</span>{/if}
            {#if row.movedFrom !== undefined}
              <span class="badge warn">{words.moved}</span>
              <small class="quiet">{words.insteadOf(dateTime(row.movedFrom))}</small>
            {/if}
            {#if decks.length + polls.length + groups.length > 0}
              <small class="quiet" data-testid="prepared">
                {preparationText.summary(decks.length, polls.length, groups.length)}
              </small>
            {/if}
          </div>
          {#if details.canEdit}
            <div class="control-row">
              {#if row.isCancelled}
                {@render action(words.restore, row, 'restore-occurrence', () => restore(row))}
              {:else}
                {@render action(words.prepare, row, 'prepare-occurrence', () => (preparing = row))}
                {@render action(words.move, row, 'move-occurrence', () => (moving = row))}
                {@render action(words.cancel, row, 'cancel-occurrence', () => (cancelling = row))}
              {/if}
            </div>
          {/if}
        </li>
      {/each}
    </ul>
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
    {#if details.hasMore}
      <button type="button" class="button plain small" onclick={() => void requests.run(details.showMore())}>
        {portalText.portal.showMore}
      </button>
    {/if}
  </Card>
{/if}
{#if preparing}
  <Dialog
    title={preparationText.title(dateTime(preparing.start_time))}
    name="prepare"
    onclose={() => (preparing = undefined)}
  >
    <div class="stack">
      <Materials {prepared} materials={materialsOf(preparing)} features={meeting.features} date={preparing.id} />
    </div>
  </Dialog>
{:else if moving}
  {@const { id } = moving}
  <MoveOccurrence
    occurrence={moving}
    {notifies}
    onmove={(to) => change(scheduling.moveOccurrence(meeting.id, id, to), words.done.moved)}
    onclose={() => (moving = undefined)}
  />
{:else if cancelling}
  {@const { id, start_time: start, end_time: end } = cancelling}
  {@const run = () => change(scheduling.cancelOccurrence(meeting.id, id), words.done.cancelled)}
  <ActionDialog
    title={words.cancelTitle}
    name="cancel-occurrence"
    choices={[{ label: words.confirmCancel, testid: 'confirm-cancel', isSevere: true, run }]}
    dismiss={words.keep}
    explain={schedulingError}
    onclose={() => (cancelling = undefined)}
  >
    <p>{words.cancelQuestion(range(start, end))}</p>
    {#if notifies}<p class="quiet">{words.notified}</p>{/if}
  </ActionDialog>
{/if}

<style>
  ul:focus-visible {
    outline: none;
  }

  li {
    gap: 0.35rem 1rem;
    padding-block: 0.5rem;
    border-top: 1px solid var(--line);
  }

  .when {
    flex: 1 1 15rem;
  }

  .cancelled {
    color: var(--quiet);
    text-decoration: line-through;
  }

  small {
    display: block;
  }
</style>
