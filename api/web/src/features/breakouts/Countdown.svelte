<script lang="ts">
  // The time until the breakout rooms close. Screen readers get separate, less frequent announcements.
  import { breakoutsText } from './en';

  /** `until` is a `Date.now()` timestamp. */
  let { until }: { until: number } = $props();

  const UPDATE_MS = 250;

  let now = $state(Date.now());
  $effect(() => {
    const timer = setInterval(() => (now = Date.now()), UPDATE_MS);
    return () => clearInterval(timer);
  });
  const seconds = $derived(Math.max(0, Math.ceil((until - now) / 1000)));
</script>

<span role="timer" aria-live="off" class:soon={seconds <= 60} data-testid="countdown">
  {breakoutsText.banner.closesIn(seconds)}
</span>

<style>
  span {
    flex: none;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }

  .soon {
    color: var(--danger);
    font-weight: 600;
  }
</style>
