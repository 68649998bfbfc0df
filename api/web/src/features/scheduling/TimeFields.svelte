<script lang="ts">
  // When a meeting takes place, and how it repeats.
  import type { PlannedMeeting } from '@plenary/client';

  import { wallClock } from '../../portal/wall-clock';
  import ZoneField from '../../portal/ZoneField.svelte';
  import { formatted, range, zone } from '../../text/time';
  import { schedulingText } from './en-portal';
  import { type Form, hasStart, timesOf } from './form';
  import RepeatFields from './RepeatFields.svelte';

  let { form = $bindable(), meeting }: { form: Form; meeting: PlannedMeeting | undefined } = $props();

  const words = schedulingText.form;
  const isRequired = $derived(!meeting || hasStart(meeting) || form.start.date !== '' || form.start.time !== '');
  const canRepeat = $derived(!meeting || (meeting.meeting_type !== 'instant' && meeting.status !== 'ended'));
  const times = $derived(timesOf(form));
</script>

<div class="times">
  <label class="field">
    <span>{form.repeat === null ? words.date : words.firstDate}</span>
    <input
      type="date"
      bind:value={form.start.date}
      required={isRequired || form.repeat !== null}
      min="2000-01-01"
      max="2099-12-31"
      data-testid="schedule-date"
    />
  </label>
  <label class="field">
    <span>{words.time}</span>
    <input type="time" bind:value={form.start.time} required={isRequired} data-testid="schedule-time" />
  </label>
  <label class="field">
    <span>{words.duration}</span>
    <input type="number" bind:value={form.minutes} min="1" max="525600" data-testid="schedule-duration" />
  </label>
  <div class="zone"><ZoneField label={words.zone} testid="schedule-zone" bind:value={form.start.zone} /></div>
</div>
{#if times}
  {@const when = range(times.from, times.to)}
  <p class="quiet" data-testid="schedule-when">
    {form.start.zone === zone() ? when : words.forYou(when)}
    {#if wallClock(times.from, form.start.zone).time !== form.start.time}
      <strong>{words.skippedTime(formatted(times.from, { timeStyle: 'short', timeZone: form.start.zone }))}</strong>
    {:else if !meeting && form.repeat === null && (times.to ?? times.from).getTime() < Date.now()}
      <strong>{words.isPast}</strong>
    {/if}
  </p>
{/if}
{#if canRepeat}<RepeatFields bind:repeat={form.repeat} start={form.start} />{/if}

<style>
  .times {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(9.5rem, 100%), 1fr));
    gap: 0.75rem;
  }

  .zone {
    grid-column: 1 / -1;
  }

  p {
    margin-top: -0.5rem;
    font-size: 0.92rem;
  }

  strong {
    display: block;
    color: var(--warn-text);
    font-weight: 550;
  }
</style>
