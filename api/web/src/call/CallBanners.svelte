<script lang="ts">
  // The banners above the tiles. Each needs attention until it is resolved.
  import BreakoutBanners from '../features/breakouts/BreakoutBanners.svelte';
  import MismatchBanner from '../features/encryption/MismatchBanner.svelte';
  import HostPrompts from '../features/moderation/HostPrompts.svelte';
  import ConsentQuestion from '../features/recordings/ConsentQuestion.svelte';
  import DrawingTools from '../features/whiteboards/DrawingTools.svelte';
  import { toggleScreen } from './bar/actions';
  import type { Call } from './call.svelte';
  import AudioOnlyBanner from './devices/AudioOnlyBanner.svelte';
  import DeviceErrorBanner from './devices/DeviceErrorBanner.svelte';
  import ScreenErrorBanner from './devices/ScreenErrorBanner.svelte';
  import SharingBanner from './devices/SharingBanner.svelte';
  import ReconnectBanner from './ReconnectBanner.svelte';

  let { call }: { call: Call } = $props();

  const { breakouts, captions, devices, moderation, notices, permissions, recordings, roster, whiteboards } =
    $derived(call);
</script>

{#if call.phase === 'reconnecting' || call.mediaError !== undefined}
  <ReconnectBanner
    mediaError={call.phase === 'reconnecting' ? undefined : call.mediaError}
    waitingForHost={call.waitingFor === 'host'}
    onreconnect={() => call.meeting.reconnectNow()}
  />
{/if}
<ConsentQuestion {recordings} {notices} hasLiveCaptions={captions.isLive} />
<HostPrompts
  {moderation}
  {devices}
  {roster}
  {permissions}
  showsPeople={call.openPanel === 'people'}
  onshowpeople={() => (call.openPanel = 'people')}
/>
<BreakoutBanners {breakouts} {roster} onopen={() => (call.openPanel = 'breakouts')} />
{#if devices.screen.video}<SharingBanner screen={devices.screen.video} onstop={() => toggleScreen(call)} />{/if}
<ScreenErrorBanner {devices} />
<MismatchBanner encryption={call.encryption} roster={call.roster} onopen={() => (call.openDialog = 'encryption')} />
<DrawingTools {whiteboards} {roster} {permissions} />
<AudioOnlyBanner {devices} />
<DeviceErrorBanner {devices} ondevices={() => call.openSettings('audio')} />
