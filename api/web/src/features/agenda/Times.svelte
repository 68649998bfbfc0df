<script lang="ts">
  // The start of an entry, above its end.
  import { time } from '../../text/time';

  let { start, end }: { start: string; end: string | null } = $props();
</script>

<div>
  <time datetime={start}>{time(start)}</time>
  {#if end !== null}<span class="visually-hidden">–</span><time class="quiet" datetime={end}>{time(end)}</time>{/if}
</div>

<style>
  div {
    display: grid;
    min-width: 4.75rem;
    font-size: 0.92rem;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }

  .quiet {
    font-size: 0.875rem;
  }
</style>
