<script lang="ts">
  // The components that watch the call, and report changes as notices or to screen readers.
  import type { Call } from './call.svelte';
  import { stageParts } from './stage/parts';
  import StateAnnouncements from './StateAnnouncements.svelte';

  let { call }: { call: Call } = $props();

  const { breakouts, devices, notices, permissions, roster } = $derived(call);
  const parts = $derived(stageParts.module);
</script>

<StateAnnouncements {call} />
{#if parts}
  <parts.HandNotices {roster} {notices} showsPeople={call.openPanel === 'people'} />
  <parts.AwayAnnouncement {roster} />
  <!-- The notice of a message to all rooms stays, but is outdated once they close. -->
  <parts.BreakoutAnnouncements {breakouts} onclosed={() => call.chat.dismissReceived()} />
  <parts.RoomAnnouncements {call} />
  <parts.RoleNotice {roster} {notices} />
  <parts.SpotlightNotice {roster} {notices} />
  <!-- A silent device hears the user talk into the other one. -->
  {#if call.sound.isHere}<parts.MutedHint {devices} {permissions} {notices} />{/if}
{/if}
