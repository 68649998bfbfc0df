<script lang="ts">
  // Real-time text in a call, whose typists get the place of an active speaker.
  import { untrack } from 'svelte';

  import RealTimeTextPane from '../features/real-time-text/RealTimeTextPane.svelte';
  import type { Call } from './call.svelte';

  let { call }: { call: Call } = $props();

  const { meeting, roster, permissions, notices, captions, moderation } = $derived(call);

  $effect(() => {
    void roster.typists;
    untrack(() => call.view.handleSpeakers(roster.speakers, roster.selfId));
  });
</script>

<RealTimeTextPane
  {meeting}
  {roster}
  {permissions}
  {notices}
  size={captions.size}
  isPaused={moderation.paused}
  bind:isOpen={call.isRealTimeTextOpen}
  bind:wantsFocus={call.focusesRealTimeText}
/>
