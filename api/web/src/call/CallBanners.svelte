<script lang="ts">
  // The notices that need attention until they are resolved.
  import { canModerate } from '@plenary/client';

  import MismatchBanner from '../features/encryption/MismatchBanner.svelte';
  import ConsentQuestion from '../features/recordings/ConsentQuestion.svelte';
  import BlockedSound from './BlockedSound.svelte';
  import type { Call } from './call.svelte';
  import DeviceErrorBanner from './devices/DeviceErrorBanner.svelte';
  import { streamParts } from './dialogs';
  import ReconnectBanner from './ReconnectBanner.svelte';
  import { stageParts } from './stage/parts';

  let { call }: { call: Call } = $props();

  const { breakouts, captions, devices, moderation, notices, permissions, recordings, roster } = $derived(call);
  const parts = $derived(stageParts.module);
  const showsPolls = $derived(call.openPanel === 'activities' && call.activityTab === 'polls');
  const StreamPrompts = $derived(streamParts.module?.StreamPrompts);

  // Load it at the join, because the page can outlive its node. A stream tries again after a failure.
  $effect(() => {
    if (call.liveStream.current !== undefined || call.isJoined) void streamParts.load();
  });
  $effect(() => {
    // Try again if the prefetch has failed.
    if (call.isJoined && parts === undefined) void stageParts.load();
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
{#if parts}<parts.StagePrompts webinar={call.webinar} {roster} {notices} />{/if}
<ConsentQuestion {recordings} {notices} hasLiveCaptions={captions.isLive} />
<div role="status">
  {#if StreamPrompts}<StreamPrompts liveStream={call.liveStream} {notices} waits={recordings.asks} />{/if}
</div>
{#if parts && canModerate(roster.self)}<parts.LeftOutWarning {call} />{/if}
{#if parts}<parts.PlatformNotices {call} />{/if}
{#if parts}
  <parts.HostPrompts
    {moderation}
    {devices}
    media={devices.media}
    {roster}
    {permissions}
    showsPeople={call.openPanel === 'people'}
    onshowpeople={() => (call.openPanel = 'people')}
  />
  <parts.HelpRequest {breakouts} {roster} />
  <parts.ScreenErrorBanner {devices} />
{/if}
<MismatchBanner encryption={call.encryption} roster={call.roster} onopen={() => (call.openDialog = 'encryption')} />
<DeviceErrorBanner {devices} ondevices={() => call.openSettings('audio')} />
{#if parts && call.isJoined && !showsPolls && !call.sound.isSecondDevice}
  <parts.PollPrompt
    polls={call.polls}
    {notices}
    onshowpolls={() => ([call.openPanel, call.activityTab] = ['activities', 'polls'])}
  />
{/if}
