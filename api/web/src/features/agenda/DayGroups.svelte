<script lang="ts" generics="T">
  // A sorted list with a heading for each day.
  import type { Snippet } from 'svelte';

  import { byDay } from '../../portal/days';
  import { zone } from '../../text/time';
  import { dayName } from './labels';

  interface Props {
    items: readonly T[];
    timeOf: (item: T) => string;
    now: number;
    heading: 'h2' | 'h3';
    children: Snippet<[T]>;
  }

  let { items, timeOf, now, heading, children }: Props = $props();
</script>

{#each byDay(items, timeOf, zone()) as [day, ofDay] (day)}
  <div>
    <svelte:element this={heading} class="day quiet">{dayName(day, now)}</svelte:element>
    <ul class="bare-list">
      {#each ofDay as item, index (index)}{@render children(item)}{/each}
    </ul>
  </div>
{/each}

<style>
  .day {
    margin: 0 0 0.3rem;
    padding-bottom: 0.3rem;
    border-bottom: 1px solid var(--line);
    font-size: 0.875rem;
    font-weight: 600;
  }
</style>
