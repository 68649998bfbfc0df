<script lang="ts">
  // The planned occurrences of one week, with buttons for other weeks.
  import type { Agenda, AgendaEntry } from '@plenary/client';

  import { byDay, type Day, firstWeekday, isDay, startOfWeek } from '../../portal/days';
  import Failure from '../../portal/Failure.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import { Query } from '../../portal/query.svelte';
  import { addDays } from '../../portal/wall-clock';
  import { zone } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import { agendaText } from './en-portal';
  import { formattedDay, today } from './labels';
  import WeekGrid from './WeekGrid.svelte';

  let { agenda, now }: { agenda: Agenda; now: number } = $props();

  /** More meetings than this would not be readable in a grid. */
  const MAX_SHOWN = 600;

  const words = agendaText.week;
  const query = new Query();
  const chosen = $derived(query.get('week'));
  const current = $derived(startOfWeek(today(now), firstWeekday()));
  const first = $derived(isDay(chosen) ? startOfWeek(chosen, firstWeekday()) : current);
  const list = $derived(weekFrom(first));
  const days = $derived.by(() => {
    const found = new Map(byDay(list.items, (entry) => entry.start_time, zone()));
    return Array.from({ length: 7 }, (_, index) => addDays(first, index)).map((day) => ({
      day,
      entries: found.get(day) ?? [],
    }));
  });
  const name = (day: Day, year?: 'numeric'): string => formattedDay(day, { year, month: 'short', day: 'numeric' });

  function weekFrom(start: Day): Paged<AgendaEntry> {
    // The server's days are in UTC. One more on each side covers the week in any time zone.
    const range = { from: addDays(start, -1), to: addDays(start, 7), limit: 200 };
    return new Paged(async () => {
      const items: AgendaEntry[] = [];
      let cursor: string | undefined;
      let isIncomplete = false;
      do {
        const page = await agenda.planned({ ...range, cursor });
        items.push(...page.items);
        cursor = page.next;
        isIncomplete ||= page.isIncomplete === true;
      } while (cursor !== undefined && items.length < MAX_SHOWN);
      return { items, next: cursor, isIncomplete };
    });
  }

  export function reload(): Promise<void> {
    return list.reload();
  }

  function show(day: Day): void {
    query.set({ week: day === current ? '' : day });
  }
</script>

{#if list.isIncomplete}<p class="error-text" role="status">{agendaText.upcoming.incomplete}</p>{/if}
<div class="controls wrap-row">
  <h3 aria-live="polite" data-testid="week-name">{name(first)} – {name(addDays(first, 6), 'numeric')}</h3>
  <div class="control-row">
    <button type="button" class="button plain small" onclick={() => show(current)}>{words.current}</button>
    {#each [[-7, words.previous, 'back'] as const, [7, words.next, 'next'] as const] as [step, label, icon] (step)}
      <button
        type="button"
        class="button plain small step"
        aria-label={label}
        title={label}
        data-testid="week-{icon}"
        onclick={() => show(addDays(first, step))}
      >
        <Icon name={icon} size={18} />
      </button>
    {/each}
  </div>
</div>
{#if list.error !== undefined}
  <Failure error={list.error} onretry={() => void list.reload()} />
{:else}
  <WeekGrid {days} {now} isLoading={list.isLoading} />
  <p class="quiet">
    {#if !list.isLoading && list.hasMore}
      {words.tooMany(MAX_SHOWN)}
    {:else if !list.isLoading && days.every(({ entries }) => entries.length === 0)}
      {words.empty}
    {/if}
    {words.zone(zone())}
  </p>
{/if}

<style>
  .controls {
    gap: 0.4rem;
  }

  h3 {
    flex: 1 1 auto;
    margin: 0;
    font-size: 1rem;
    font-weight: 600;
  }

  .controls .step {
    width: 40px;
    padding: 0;
  }

  p {
    font-size: 0.875rem;
  }
</style>
