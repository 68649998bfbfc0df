<script lang="ts">
  // The notices that need attention until they are resolved.
  import HelpRequest from '../features/breakouts/HelpRequest.svelte';
  import MismatchBanner from '../features/encryption/MismatchBanner.svelte';
  import HostPrompts from '../features/moderation/HostPrompts.svelte';
  import ConsentQuestion from '../features/recordings/ConsentQuestion.svelte';
  import BlockedSound from './BlockedSound.svelte';
  import type { Call } from './call.svelte';
  import DeviceErrorBanner from './devices/DeviceErrorBanner.svelte';
  import ScreenErrorBanner from './devices/ScreenErrorBanner.svelte';
  import { streamParts } from './dialogs';
  import ReconnectBanner from './ReconnectBanner.svelte';

  let { call }: { call: Call } = $props();

  const { breakouts, captions, devices, moderation, notices, permissions, recordings, roster } = $derived(call);
  const StreamPrompts = $derived(streamParts.module?.StreamPrompts);

  // Load it at the join, because the page can outlive its node. A stream tries again after a failure.
  $effect(() => {
    if (call.liveStream.current !== undefined || call.isJoined) void streamParts.load();
  });
</script>

{#if call.phase === 'reconnecting' || call.mediaError !== undefined}
  <ReconnectBanner
    mediaError={call.phase === 'reconnecting' ? undefined : call.mediaError}
    queue={call.queue}
    onreconnect={() => call.meeting.reconnectNow()}
  />
{/if}
{#if call.isJoined}<BlockedSound {call} />{/if}
<ConsentQuestion {recordings} {notices} hasLiveCaptions={captions.isLive} />
<div role="status">
  {#if StreamPrompts}<StreamPrompts liveStream={call.liveStream} {notices} />{/if}
</div>
<HostPrompts
  {moderation}
  {devices}
  {roster}
  {permissions}
  showsPeople={call.openPanel === 'people'}
  onshowpeople={() => (call.openPanel = 'people')}
/>
<HelpRequest {breakouts} {roster} />
<ScreenErrorBanner {devices} />
<MismatchBanner encryption={call.encryption} roster={call.roster} onopen={() => (call.openDialog = 'encryption')} />
<DeviceErrorBanner {devices} ondevices={() => call.openSettings('audio')} />
