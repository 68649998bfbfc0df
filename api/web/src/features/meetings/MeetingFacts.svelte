<script lang="ts">
  // The time and the host of a meeting, as far as the visitor may know them.
  import type { MeetingPreview } from '@plenary/client';
  import { onMount } from 'svelte';

  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import { plannedTime, timeUntil } from './start-time';

  /** `recap` is the URL of the recap, if a link to it is wanted. */
  let { preview, recap }: { preview: MeetingPreview; recap?: string } = $props();

  const words = text.prejoin;
  /** How often the time until the start is updated. */
  const TICK_MS = 10_000;

  let now = $state(Date.now());
  const until = $derived(
    preview.isLive || preview.startTime === undefined ? undefined : timeUntil(preview.startTime, now),
  );

  onMount(() => {
    const timer = setInterval(() => (now = Date.now()), TICK_MS);
    return () => clearInterval(timer);
  });
</script>

<div class="facts tight-stack">
  {#if preview.isLive}
    <p><Icon name="clock" size={20} />{words.inProgress}</p>
  {:else if preview.startTime !== undefined}
    <p data-testid="meeting-time">
      <Icon name="calendar" size={20} />{plannedTime(preview.startTime, preview.endTime)}
    </p>
  {/if}
  {#if preview.isStreaming}
    <p data-testid="streaming-notice"><Icon name="globe" size={20} /><strong>{words.streamed}</strong></p>
  {/if}
  {#if preview.host !== undefined}
    <p data-testid="meeting-host"><Icon name="person" size={20} />{words.hostedBy(preview.host)}</p>
  {/if}
  {#if until !== undefined}
    <p class="early" data-testid="starts-in"><Icon name="clock" size={20} />{words.startsIn(until)}</p>
  {/if}
  {#if preview.lastEndedAt !== undefined && recap !== undefined}
    <p><Icon name="file" size={20} /><a href={recap} data-testid="recap">{words.lastRecap}</a></p>
  {/if}
</div>

<style>
  .facts {
    margin-top: 0.75rem;
  }

  .facts:not(:has(p)) {
    display: none;
  }

  p {
    display: grid;
    grid-template-columns: 20px minmax(0, 1fr);
    gap: 0.6rem;
    overflow-wrap: anywhere;
  }

  p :global(svg) {
    margin-top: 2px;
    color: var(--quiet);
  }

  .early {
    font-weight: 600;
  }
</style>
