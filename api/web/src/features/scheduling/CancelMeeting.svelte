<script lang="ts">
  // Cancels a meeting or a series. A series that has begun can end instead, so that its recordings stay.
  import ActionDialog, { type Choice } from '../../portal/ActionDialog.svelte';
  import { ROOT } from '../../rest/link';
  import { schedulingText } from './en-portal';
  import { schedulingError } from './errors';
  import type { Details } from './meeting-details.svelte';

  let { details, sendsMail }: { details: Details; sendsMail: boolean } = $props();

  const words = schedulingText.cancel;
  const { meeting, scheduling, upcoming } = $derived(details);
  const wasHeld = $derived(meeting.started_at !== null);
  const isAhead = $derived(upcoming.some(({ start_time: start }) => Date.parse(start) > Date.now()));
  const canEnd = $derived(
    meeting.recurrence !== null && wasHeld && isAhead && Date.parse(meeting.meeting_start_time) < Date.now(),
  );
  const label = $derived(!isAhead ? words.delete : meeting.recurrence ? words.series : words.meeting);

  let isOpen = $state(false);

  async function remove(): Promise<void> {
    await scheduling.delete(meeting.id);
    location.replace(ROOT);
  }

  const end: Choice = {
    label: words.endSeries,
    testid: 'end-series',
    run: () => details.change(scheduling.endSeries(meeting.id)),
  };
  const deletion: Choice = $derived({
    label: wasHeld ? words.deleteAll : label,
    testid: 'confirm-delete',
    isSevere: true,
    run: remove,
  });
</script>

<button type="button" class="button plain small" data-testid="details-cancel" onclick={() => (isOpen = true)}>
  {label}
</button>
{#if isOpen}
  <ActionDialog
    title={words.question(label)}
    name="cancel-meeting"
    choices={canEnd ? [end, deletion] : [deletion]}
    dismiss={words.keep}
    explain={schedulingError}
    onclose={() => (isOpen = false)}
  >
    {#if canEnd}<p>{words.endHint}</p>{/if}
    <p>{wasHeld ? words.held : words.unheld}</p>
    {#if isAhead && sendsMail && details.list.invitees.length > 0}<p class="quiet">{words.notified}</p>{/if}
  </ActionDialog>
{/if}
