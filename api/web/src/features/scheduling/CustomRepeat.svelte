<script lang="ts">
  // Edits the interval, the days and the end of a recurrence rule.
  import { addDays } from '../../portal/wall-clock';
  import { schedulingText } from './en-portal';
  import {
    FREQUENCIES,
    MONTHLY_FORMS,
    type MonthlyForm,
    monthlyFormsOf,
    type Repeat,
    ruleOf,
    type Start,
    weekdayOf,
    WEEKDAYS,
  } from './repeat';
  import { describeRule, weekdayName } from './rule-words';

  let { repeat = $bindable(), start }: { repeat: Repeat; start: Start } = $props();

  const words = schedulingText.repeat;
  /** The suggested length of a series, in days: about one school term. */
  const TERM_DAYS = 91;
  const weekdays = $derived(repeat.weekdays.length > 0 ? repeat.weekdays : [weekdayOf(start.date)]);
  const forms = $derived(
    MONTHLY_FORMS.filter((form) => form === repeat.monthly || monthlyFormsOf(start.date).includes(form)),
  );

  function toggle(day: string): void {
    // Without any day, the rule falls back to the weekday of the first date.
    repeat.weekdays = WEEKDAYS.filter((one) => weekdays.includes(one) !== (one === day));
  }

  function setEnd(end: Repeat['end']): void {
    repeat.end = end;
    if (repeat.until === '') repeat.until = addDays(start.date, TERM_DAYS);
  }

  const describeForm = (monthly: MonthlyForm): string =>
    describeRule(ruleOf({ ...repeat, monthly, interval: 1, end: 'never' }, start), start);
</script>

<div class="custom stack">
  <div class="form-row">
    <label class="field">
      <span>{words.every}</span>
      <input type="number" bind:value={repeat.interval} required min="1" max="999" data-testid="repeat-interval" />
    </label>
    <label class="field">
      <span>{words.unit}</span>
      <select bind:value={repeat.frequency} data-testid="repeat-frequency">
        {#each FREQUENCIES as name (name)}<option value={name}>{words.unitName(name, repeat.interval)}</option>{/each}
      </select>
    </label>
  </div>
  {#if repeat.frequency === 'WEEKLY'}
    <div class="field" role="group" aria-label={words.on}>
      <span aria-hidden="true">{words.on}</span>
      <div class="days">
        {#each WEEKDAYS as day (day)}
          <button
            type="button"
            aria-pressed={weekdays.includes(day)}
            title={weekdayName(day)}
            data-testid="repeat-{day}"
            onclick={() => toggle(day)}
          >
            {weekdayName(day, 'short')}
          </button>
        {/each}
      </div>
    </div>
  {:else if repeat.frequency === 'MONTHLY'}
    <label class="field">
      <span>{words.on}</span>
      <select bind:value={repeat.monthly} data-testid="repeat-monthly">
        {#each forms as form (form)}<option value={form}>{describeForm(form)}</option>{/each}
      </select>
    </label>
  {/if}
  <div class="form-row">
    <label class="field">
      <span>{words.ends}</span>
      <select bind:value={() => repeat.end, setEnd} data-testid="repeat-end">
        {#each Object.entries(words.endings) as [name, label] (name)}<option value={name}>{label}</option>{/each}
      </select>
    </label>
    {#if repeat.end === 'until'}
      <label class="field">
        <span>{words.until}</span>
        <input
          type="date"
          bind:value={repeat.until}
          required
          min={start.date}
          max="9998-12-31"
          data-testid="repeat-until"
        />
      </label>
    {:else if repeat.end === 'count'}
      <label class="field">
        <span>{words.count}</span>
        <input type="number" bind:value={repeat.count} required min="1" data-testid="repeat-count" />
      </label>
    {/if}
  </div>
  <p role="status" data-testid="repeat-words">{describeRule(ruleOf(repeat, start), start)}</p>
</div>

<style>
  .custom {
    padding: clamp(0.6rem, 2vw, 1rem);
    border-radius: var(--radius-m);
    background: var(--ground);
  }

  .days {
    display: grid;
    grid-template-columns: repeat(7, minmax(0, 3.5rem));
    gap: 0.25rem;
  }

  button {
    min-height: 44px;
    padding: 0;
    border: 1px solid var(--line);
    border-radius: var(--radius-s);
    background: var(--surface);
    font-size: 0.85rem;
  }

  button[aria-pressed='true'] {
    border-color: var(--accent);
    background: var(--accent);
    color: var(--on-accent);
    font-weight: 650;
  }

  p {
    font-weight: 550;
  }
</style>
