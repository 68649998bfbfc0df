<script lang="ts">
  // The components that watch the call, and report changes as notices or to screen readers.
  import BreakoutAnnouncements from '../features/breakouts/BreakoutAnnouncements.svelte';
  import RoleNotice from '../features/moderation/RoleNotice.svelte';
  import SpotlightNotice from '../features/moderation/SpotlightNotice.svelte';
  import AwayAnnouncement from '../features/participants/AwayAnnouncement.svelte';
  import HandNotices from '../features/reactions/HandNotices.svelte';
  import type { Call } from './call.svelte';
  import { stageParts } from './stage/parts';
  import StateAnnouncements from './StateAnnouncements.svelte';

  let { call }: { call: Call } = $props();

  const { breakouts, devices, notices, permissions, roster } = $derived(call);
  const parts = $derived(stageParts.module);
</script>

<HandNotices {roster} {notices} showsPeople={call.openPanel === 'people'} />
<AwayAnnouncement {roster} />
<StateAnnouncements {call} />
<BreakoutAnnouncements {breakouts} />
<RoleNotice {roster} {notices} />
<SpotlightNotice {roster} {notices} />
<!-- A silent device hears the user talk into the other one. -->
{#if parts && call.sound.isHere}<parts.MutedHint {devices} {permissions} {notices} />{/if}
