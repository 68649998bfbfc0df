<script lang="ts">
  // The dialog that moves one occurrence of a series.
  import type { Occurrence, PlenaryError } from '@plenary/client';

  import ActionDialog from '../../portal/ActionDialog.svelte';
  import { instantOf, wallClock } from '../../portal/wall-clock';
  import { zoneName } from '../../portal/zones';
  import { range, zone } from '../../text/time';
  import { schedulingText } from './en-portal';
  import { schedulingError } from './errors';

  interface Props {
    occurrence: Occurrence;
    /** Whether invitees get an email about the change. */
    notifies: boolean;
    onmove: (to: Date) => Promise<void>;
    onclose: () => void;
  }

  let { occurrence, notifies, onmove, onclose }: Props = $props();

  const { occurrences: words, form } = schedulingText;
  // svelte-ignore state_referenced_locally
  const to = $state(wallClock(occurrence.start_time, zone()));
  const move = { label: words.move, testid: 'confirm-move', run: () => onmove(instantOf(to, zone())) };

  // The fields allow only valid times, so the server can object only to a second occurrence at the same time.
  const explain = (error: unknown): string =>
    (error as Partial<PlenaryError>).code === 'VALIDATION_FAILED' ? words.taken : schedulingError(error);
</script>

<ActionDialog title={words.moveTitle} name="move" choices={[move]} dismiss={words.keep} {explain} {onclose}>
  <p>{words.planned(range(occurrence.start_time, occurrence.end_time))}</p>
  <div class="form-row">
    <label class="field">
      <span>{form.date}</span>
      <input
        type="date"
        bind:value={to.date}
        required
        min={wallClock(Date.now(), zone()).date}
        max="2099-12-31"
        data-testid="move-date"
      />
    </label>
    <label class="field">
      <span>{form.time}</span>
      <input type="time" bind:value={to.time} required data-testid="move-time" />
    </label>
  </div>
  <p class="quiet">{words.timesIn(zoneName(zone()))}</p>
  {#if notifies}<p class="quiet">{words.notified}</p>{/if}
</ActionDialog>
