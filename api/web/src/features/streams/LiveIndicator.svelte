<script lang="ts">
  // Shows that the meeting is being streamed, and whether the user is included. A click opens the details.
  import type { Member } from '@plenary/client';

  import { recordingText } from '../recordings/en';
  import { streamsText } from './en';
  import type { StreamState } from './streams.svelte';

  let { liveStream, self, onopen }: { liveStream: StreamState; self: Member | undefined; onopen: () => void } =
    $props();

  const isIncluded = $derived(liveStream.notice?.consent === true && self?.breakout_room === undefined);
</script>

{#if liveStream.current}
  <button type="button" class="button danger" title={streamsText.title} data-testid="live-indicator" onclick={onopen}>
    {streamsText.live}
    {#if !isIncluded}<span>({recordingText.withoutYou})</span>{/if}
  </button>
{/if}

<style>
  button {
    gap: 0 0.3rem;
    min-height: 36px;
    padding: 0.1rem 0.8rem;
    border-radius: 18px;
    font-size: 0.875rem;
    line-height: 1.2;
  }

  @media (max-width: 560px) {
    button {
      flex-direction: column;
      font-size: 0.75rem;
    }
  }
</style>
