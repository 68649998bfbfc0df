<script lang="ts">
  // Loads the notices of a learning platform's room. Ordinary meetings never fetch their code.
  import type { Call } from './call.svelte';
  import { OnDemand, withTexts } from './on-demand.svelte';

  let { call }: { call: Call } = $props();

  const { chat, notices, recordings, roster, whiteboards } = $derived(call);
  const parts = new OnDemand(() => import('../features/platforms/parts').then(withTexts));
  const RoomNotices = $derived(parts.module?.RoomNotices);

  // After a failure, a reconnect tries again.
  $effect(() => {
    if (call.phase === 'live' && call.meeting.isOfApplication && !RoomNotices) void parts.load();
  });
</script>

{#if RoomNotices && call.isJoined}<RoomNotices {whiteboards} {recordings} {roster} {notices} {chat} />{/if}
