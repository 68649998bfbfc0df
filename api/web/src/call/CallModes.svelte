<script lang="ts">
  // The notices of modes that last, such as a breakout room. The tiles keep their names and buttons clear of them.
  import { toggleScreen } from './bar/actions';
  import type { Call } from './call.svelte';
  import { stageParts } from './stage/parts';

  let { call }: { call: Call } = $props();

  const { breakouts, devices, moderation, notices, permissions, roster, webinar } = $derived(call);
  const parts = $derived(stageParts.module);
  const asksForConsent = $derived(call.recordings.asks || call.liveStream.asks);
</script>

{#if parts}
  <parts.BreakoutBar {breakouts} {roster} onopen={() => (call.openPanel = 'breakouts')} />
  {#if devices.screen.video}<parts.SharingBanner screen={devices.screen.video} onstop={() => toggleScreen(call)} />{/if}
  <parts.AudioOnlyBanner {devices} />
  <parts.SoundBanner sound={call.sound} />
  <parts.BackstageBar {webinar} {roster} {notices} />
  <parts.StageBanner {webinar} {roster} {devices} {moderation} {permissions} {notices} waits={asksForConsent} />
{/if}
