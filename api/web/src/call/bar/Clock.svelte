<script lang="ts">
  // The time of day.
  import { text } from '../../text';

  const MINUTE_MS = 60_000;

  let now = $state(Date.now());
  $effect(() => {
    const timer = setTimeout(() => (now = Date.now()), MINUTE_MS - (now % MINUTE_MS));
    return () => clearTimeout(timer);
  });
</script>

<time class="quiet" data-testid="clock">{text.call.clock(new Date(now))}</time>

<style>
  time {
    padding-inline: 0.4rem;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }
</style>
