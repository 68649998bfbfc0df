<script lang="ts">
  // The page during a call.
  import { canModerate, spotlights, type Interest } from '@plenary/client';
  import { onMount } from 'svelte';

  import { callShortcuts } from '../call/bar/call-shortcuts';
  import CallBar from '../call/bar/CallBar.svelte';
  import { useShortcuts } from '../call/bar/shortcuts';
  import ShortcutsDialog from '../call/bar/ShortcutsDialog.svelte';
  import type { Call } from '../call/call.svelte';
  import CallHeader from '../call/CallHeader.svelte';
  import Notices from '../call/Notices.svelte';
  import { watchVisibility } from '../call/page-visibility';
  import { KeyboardSpace } from '../call/panels/keyboard-space.svelte';
  import PanelContent from '../call/panels/PanelContent.svelte';
  import { PANELS } from '../call/panels/panels';
  import { LOW, SHEET } from '../call/panels/sheet';
  import SidePanel from '../call/panels/SidePanel.svelte';
  import ReconnectBanner from '../call/ReconnectBanner.svelte';
  import { arrange } from '../call/stage/arrangement';
  import type { Area } from '../call/stage/layout';
  import SlotAudio from '../call/stage/SlotAudio.svelte';
  import Stage from '../call/stage/Stage.svelte';
  import { interestOf } from '../call/stage/tiles';
  import StateAnnouncements from '../call/StateAnnouncements.svelte';
  import DeviceErrorBanner from '../devices/DeviceErrorBanner.svelte';
  import SettingsDialog from '../devices/SettingsDialog.svelte';
  import MutedHint from '../devices/MutedHint.svelte';
  import ScreenErrorBanner from '../devices/ScreenErrorBanner.svelte';
  import SharingBanner from '../devices/SharingBanner.svelte';
  import { brand } from '../features/branding/brand.svelte';
  import BreakoutAnnouncements from '../features/breakouts/BreakoutAnnouncements.svelte';
  import BreakoutBanners from '../features/breakouts/BreakoutBanners.svelte';
  import BreakoutsDialog from '../features/breakouts/BreakoutsDialog.svelte';
  import CaptionOverlay from '../features/captions/CaptionOverlay.svelte';
  import FileDrop from '../features/files/FileDrop.svelte';
  import HostPrompts from '../features/moderation/HostPrompts.svelte';
  import RoleNotice from '../features/moderation/RoleNotice.svelte';
  import SpotlightNotice from '../features/moderation/SpotlightNotice.svelte';
  import { endAway } from '../features/participants/away';
  import AwayAnnouncement from '../features/participants/AwayAnnouncement.svelte';
  import HandNotices from '../features/reactions/HandNotices.svelte';
  import Reactions from '../features/reactions/Reactions.svelte';
  import ConsentQuestion from '../features/recordings/ConsentQuestion.svelte';
  import RecordingDialog from '../features/recordings/RecordingDialog.svelte';
  import RecordingIndicator from '../features/recordings/RecordingIndicator.svelte';
  import DrawingTools from '../features/whiteboards/DrawingTools.svelte';
  import { drawOnScreen } from '../features/whiteboards/whiteboard-actions';
  import WhiteboardsDialog from '../features/whiteboards/WhiteboardsDialog.svelte';
  import { text } from '../text';
  import { Throttle } from '../ui/throttle';

  let { call }: { call: Call } = $props();

  const {
    chat,
    captions,
    recordings,
    whiteboards,
    breakouts,
    reactions,
    moderation,
    devices,
    roster,
    permissions,
    notices,
  } = $derived(call);

  /** The minimum stage height for showing tiles. An open panel can leave too little height to show a face. */
  const MIN_HEIGHT_PX = 48;
  const NONE: Area = { width: 0, height: 0 };

  let area = $state.raw(NONE);
  let menu = $state<'more' | 'layout' | undefined>();
  let dialog = $state<'shortcuts' | 'devices' | 'breakouts' | 'whiteboards' | 'recording' | undefined>();
  let stage: HTMLElement | undefined = $state();
  let unseen = $state(false);
  let indicatorWidth = $state(0);
  const keyboard = new KeyboardSpace();
  const visible = $derived(keyboard.visible);

  const large = $derived([...call.view.pins, ...spotlights(roster.participants).map(({ id }) => `${id}/camera`)]);
  const arrangement = $derived(
    arrange(
      {
        tiles: call.tiles,
        large,
        layout: call.view.layout,
        speaker: call.view.speaker,
        recent: call.view.recent,
        page: call.view.page,
        shares: call.view.shares,
      },
      area.height < MIN_HEIGHT_PX ? NONE : area,
    ),
  );
  const title = $derived(brand.title(call.meetingName));
  /** Shown in the page title, so that hosts see it from another tab. */
  const waiting = $derived(canModerate(roster.self) ? moderation.waiting : 0);
  const canDrawOnOwn = $derived(
    permissions.denial('draw') === undefined &&
      roster.selfId !== undefined &&
      whiteboards.annotationOf(roster.selfId) === undefined,
  );
  const showsPeople = $derived(call.openPanel === 'people');
  const panel = $derived(PANELS.find(({ name }) => name === call.openPanel));

  /** Throttled, because the layout changes in bursts, for example while the window is resized. */
  const interest = new Throttle<Interest>(150, (value) => call.meeting.subscribe(value));
  $effect(() => {
    // Until the stage has a size, the server chooses what to send.
    const { tiles, rects } = arrangement;
    if (area.height > 0) interest.push(interestOf(unseen || rects.length === 0 ? [] : tiles, rects, devicePixelRatio));
  });
  $effect(() => () => interest.stop());

  const toggleMic = (): void => void devices.chooseMic(!devices.media.isOn('microphone'));
  const toggleCamera = (): void => void devices.chooseCamera(!devices.media.isOn('camera'));
  const toggleScreen = (): void => void devices.shareScreen(devices.screen.video === undefined);
  const drawOnOwn = (): void => drawOnScreen(whiteboards, roster.selfId ?? '', notices);
  const toggleFullScreen = document.fullscreenEnabled
    ? (): void =>
        void (
          document.fullscreenElement === null ? document.documentElement.requestFullscreen() : document.exitFullscreen()
        ).catch(() => undefined)
    : undefined;
  const showShortcuts = (): void => void (dialog = 'shortcuts');
  const showDevices = (): void => void (dialog = 'devices');
  const showBreakouts = (): void => void (dialog = 'breakouts');
  const showWhiteboards = (): void => void (dialog = 'whiteboards');
  const showRecording = (): void => void (dialog = 'recording');
  const closeDialog = (): void => void (dialog = undefined);
  const chooseLayout = (): void => void (menu = menu === 'layout' ? undefined : 'layout');

  // `call` never changes during the life of this page.
  // svelte-ignore state_referenced_locally
  const shortcuts = callShortcuts(call, {
    toggleMic,
    toggleCamera,
    toggleScreen,
    toggleFullScreen,
    showShortcuts,
    showBreakouts,
    showWhiteboards,
    showRecording,
    chooseLayout,
  });
  onMount(() => useShortcuts(shortcuts.flatMap((group) => group.shortcuts)));
  onMount(() => keyboard.follow());
  // Focus the stage, because the "Join" button that had focus is gone.
  onMount(() => stage?.focus({ preventScroll: true }));
  onMount(() => watchVisibility((now) => (unseen = now)));
  // Rejoining clears the away status. A reconnect doesn't, because this page stays mounted.
  onMount(() => void endAway(call.meeting));
</script>

<svelte:head><title>{waiting === 0 ? title : text.app.withCount(title, waiting)}</title></svelte:head>

<div
  class="call"
  class:typing={visible !== undefined}
  style:top={visible && `${visible.top}px`}
  style:height={visible && `${visible.height}px`}
  data-testid="call"
>
  {#if visible === undefined || SHEET.current}
    <CallHeader name={call.meetingName} people={roster.participants.size} audience={roster.audience} link={call.link}>
      <RecordingIndicator {recordings} onopen={showRecording} bind:width={indicatorWidth} />
    </CallHeader>
  {/if}
  <Notices {notices} bind:openPanel={call.openPanel} start={recordings.current === undefined ? 0 : indicatorWidth} />
  <div class="middle" class:sheet={SHEET.current}>
    <main bind:this={stage} tabindex="-1" aria-label={text.call.participants}>
      <div class="banners">
        {#if call.phase === 'reconnecting' || call.mediaError !== undefined}
          <ReconnectBanner
            mediaError={call.mediaError}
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
          {showsPeople}
          onshowpeople={() => (call.openPanel = 'people')}
        />
        <BreakoutBanners {breakouts} {roster} onopen={showBreakouts} />
        {#if devices.screen.video}
          <SharingBanner onstop={toggleScreen} ondraw={canDrawOnOwn ? drawOnOwn : undefined} />
        {/if}
        <ScreenErrorBanner {devices} />
        <DrawingTools {whiteboards} {roster} {permissions} />
        <DeviceErrorBanner {devices} ondevices={showDevices} />
      </div>
      <div class="tiles">
        <Stage {call} {arrangement} onarea={(now) => (area = now)} />
        <Reactions {reactions} {roster} />
        <CaptionOverlay {captions} {roster} />
        <!-- Without the header, the indicator is shown over the tiles. -->
        {#if visible !== undefined && !SHEET.current}
          <div class="recording">
            <RecordingIndicator {recordings} onopen={showRecording} bind:width={indicatorWidth} />
          </div>
        {/if}
      </div>
      <HandNotices {roster} {notices} {showsPeople} />
      <AwayAnnouncement {roster} />
      <StateAnnouncements {call} />
      <BreakoutAnnouncements {breakouts} />
      <RoleNotice {roster} {notices} />
      <SpotlightNotice {roster} {notices} />
      <MutedHint {devices} {permissions} {notices} />
    </main>
    {#if panel}
      <SidePanel {panel} isTyping={visible !== undefined} onclose={() => (call.openPanel = undefined)}>
        <PanelContent {call} />
      </SidePanel>
    {/if}
  </div>
  {#if visible === undefined}
    <CallBar
      {call}
      page={arrangement.page}
      pages={panel && (SHEET.current || LOW.current) ? 1 : arrangement.pages}
      bind:menu
      onmic={toggleMic}
      oncamera={toggleCamera}
      onscreen={toggleScreen}
      onfullscreen={toggleFullScreen}
      ondevices={showDevices}
      onbreakouts={showBreakouts}
      onwhiteboards={showWhiteboards}
      onrecording={showRecording}
      onshortcuts={showShortcuts}
    />
  {/if}
  <FileDrop {chat} {permissions} />
  {#if dialog === 'shortcuts'}<ShortcutsDialog groups={shortcuts} onclose={closeDialog} />{/if}
  {#if dialog === 'breakouts'}<BreakoutsDialog {breakouts} {roster} onclose={closeDialog} />{/if}
  {#if dialog === 'whiteboards'}<WhiteboardsDialog
      {whiteboards}
      {breakouts}
      {roster}
      {permissions}
      {notices}
      onclose={closeDialog}
    />{/if}
  {#if dialog === 'recording'}<RecordingDialog {recordings} {roster} {permissions} onclose={closeDialog} />{/if}
  {#if dialog === 'devices'}<SettingsDialog {devices} onclose={closeDialog} />{/if}
  {#each call.streams as slot (slot.key)}
    {#if slot.kind === 'audio'}<SlotAudio stream={slot.stream} mid={slot.mid} audible={slot.audible} />{/if}
  {/each}
</div>

<style>
  .call {
    position: relative;
    display: flex;
    flex-direction: column;
    height: 100dvh;
  }

  /* Keep the call above a phone's keyboard, wherever the browser has scrolled. */
  .typing {
    position: fixed;
    right: 0;
    left: 0;
  }

  .middle {
    display: flex;
    flex: 1;
    min-height: 0;
  }

  .sheet {
    flex-direction: column;
  }

  /* Keep banners visible above a panel, except while the user types. */
  .call:not(.typing) .sheet main {
    min-height: min-content;
  }

  .call:not(.typing) .sheet .banners {
    max-height: 35dvh;
  }

  main {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-width: 0;
    min-height: 0;
    margin: 0 clamp(0.6rem, 1.4vw, 1.2rem);
    outline: none;
  }

  .banners {
    flex: none;
    max-height: 45%;
    overflow: auto;
  }

  .tiles {
    position: relative;
    flex: 1;
    min-height: 0;
  }

  .recording {
    position: absolute;
    z-index: 10;
    top: 0.4rem;
    left: 0.4rem;
  }
</style>
