<script lang="ts">
  // The page during a call: header, stage, panel and bar.
  //
  // It is built during the preview, so that the first picture doesn't wait for it. Until the user is admitted, it stays
  // outside the document, where neither the keyboard nor screen readers find it. Parts that act on anything but their
  // own elements must wait for `isJoined`.
  import { canModerate } from '@plenary/client';
  import { untrack } from 'svelte';
  import { on } from 'svelte/events';

  import { callShortcuts } from '../call/bar/call-shortcuts';
  import CallBar from '../call/bar/CallBar.svelte';
  import type { Call } from '../call/call.svelte';
  import CallAnnouncements from '../call/CallAnnouncements.svelte';
  import CallBanners from '../call/CallBanners.svelte';
  import CallDevices from '../call/CallDevices.svelte';
  import CallHeader from '../call/CallHeader.svelte';
  import CallModes from '../call/CallModes.svelte';
  import Notices from '../call/Notices.svelte';
  import OpenDialog from '../call/OpenDialog.svelte';
  import { KeyboardSpace } from '../call/panels/keyboard-space.svelte';
  import PanelContent from '../call/panels/PanelContent.svelte';
  import { PANELS } from '../call/panels/panels';
  import { LOW, SHEET, SIDEWAYS } from '../call/panels/sheet';
  import SidePanel from '../call/panels/SidePanel.svelte';
  import PresenceNotice from '../call/PresenceNotice.svelte';
  import RosterNeeds from '../call/RosterNeeds.svelte';
  import { stageParts } from '../call/stage/parts';
  import SlotAudio from '../call/stage/SlotAudio.svelte';
  import Stage from '../call/stage/Stage.svelte';
  import { StageLayout } from '../call/stage/stage-layout.svelte';
  import Subscriptions from '../call/stage/Subscriptions.svelte';
  import { CHAT } from '../features/chat/chat.svelte';
  import FileDrop from '../features/chat/FileDrop.svelte';
  import { endAway } from '../features/participants/away';
  import RecordingIndicator from '../features/recordings/RecordingIndicator.svelte';
  import { mayAddSlides } from '../features/whiteboards/decks';
  import { linkSession } from '../rest/join-link';
  import { text } from '../text';
  import { brand } from '../ui/brand/brand.svelte';
  import { rescueFocus } from '../ui/keep-focus';
  import { confirmLeaving } from '../ui/reload';
  import { useShortcuts } from '../ui/shortcuts';

  let { call }: { call: Call } = $props();

  const { chat, captions, recordings, moderation, roster, permissions, notices, isJoined } = $derived(call);
  const { webinar, whiteboards } = $derived(call);

  let container: HTMLElement | undefined = $state();
  let view: HTMLElement | undefined = $state();
  let main: HTMLElement | undefined = $state();
  let noticesHeight = $state(0);
  const modes = $state({ width: 0, height: 0 });
  let offersInvitation = $state(!linkSession);
  // `call` never changes during the life of this page.
  // svelte-ignore state_referenced_locally
  const layout = new StageLayout(call);
  const keyboard = new KeyboardSpace();
  const visible = $derived(keyboard.visible);

  /** It has what needs attention, so that the user sees that from another tab. */
  const title = $derived.by(() => {
    const [name, isHost] = [brand.title(call.meetingName), canModerate(roster.self)];
    const news = (isHost ? moderation.waiting : 0) + chat.unread.length;
    const leads = isHost || call.devices.screen.video !== undefined;
    const hand = leads && roster.hands.some(({ id }) => id !== roster.selfId) ? '✋ ' : '';
    return hand + (news === 0 ? name : text.app.withCount(name, news));
  });
  const panel = $derived(PANELS.find(({ name }) => isJoined && name === call.openPanel));
  const { page, pages, isMaximized, hasSlide, people } = $derived(layout.arrangement);
  /** On a phone that is held sideways, a slide gets the whole height, and the bar stands beside it. */
  const isSideways = $derived(hasSlide && SIDEWAYS.current);
  /** The notices have a row of their own where they would cover a slide, or whole tiles on a phone. */
  const isDocked = $derived((hasSlide && !isSideways) || (SHEET.current && call.tiles.length > 2));
  const hasSheet = $derived(SHEET.current && panel !== undefined);
  const hasHeader = $derived(!isMaximized && !isSideways && (visible === undefined || SHEET.current));
  const parts = $derived(stageParts.module);
  const isAtEnd = $derived(whiteboards.open !== undefined && !whiteboards.open.slides && !isDocked);
  const cover = $derived(isDocked ? { width: 0, height: 0, isAtEnd } : { ...modes, isAtEnd });
  /** Nobody else is in any room or in the audience, and nothing is being presented. */
  const isAlone = $derived(
    !webinar.isAttendee && call.breakouts.everyone.size === 1 && roster.audience === 0 && call.tiles.length === 1,
  );

  /** Half a message in the open chat continues, wherever the user has clicked meanwhile. */
  const draftField = (): HTMLElement | null =>
    call.openPanel === CHAT && chat.draft !== '' ? document.querySelector('[data-main-field]') : null;

  function offerSlides(file: File): void {
    whiteboards.droppedSlides = file;
    call.openDialog = 'slides';
  }

  function onJoin(run: Parameters<typeof $effect>[0]): void {
    $effect(() => (isJoined ? untrack(run) : undefined));
  }

  $effect(() => {
    if (isJoined) return;
    // The browser's first layout of the view is by far its slowest, so force it now. It is never painted.
    view?.getBoundingClientRect();
    // eslint-disable-next-line svelte/no-dom-manipulating -- Svelte itself only inserts and removes the container.
    view?.remove();
  });
  // Before the effects of the parts, which may measure or focus their elements.
  $effect.pre(() => {
    // eslint-disable-next-line svelte/no-dom-manipulating -- As above.
    if (isJoined && view?.isConnected === false) container?.append(view);
  });

  onJoin(() => useShortcuts(() => callShortcuts(call).flatMap((group) => group.shortcuts), draftField));
  onJoin(() => keyboard.follow());
  onJoin(() => chat.keepAcrossReload());
  // Focus the stage, because the "Join" button that had focus is gone.
  onJoin(() => main?.focus({ preventScroll: true }));
  // Back, a swipe or a closed tab would end the call without a word.
  onJoin(() => on(window, 'beforeunload', confirmLeaving));
  // Rejoining clears the away status. A reconnect doesn't, because this page stays mounted.
  onJoin(() => void endAway(call.meeting));
</script>

<svelte:head>
  {#if isJoined}<title>{title}</title>{/if}
</svelte:head>

<div bind:this={container}>
  <div
    bind:this={view}
    class="call flex-column always-dark"
    class:typing={visible !== undefined}
    class:maximized={isMaximized}
    class:sideways={isSideways}
    style:top={visible && `${visible.top}px`}
    style:height={visible && `${visible.height}px`}
    data-testid="call"
    {@attach rescueFocus}
  >
    {#if hasHeader}<CallHeader {call} />{/if}
    <div class="middle" class:sheet={SHEET.current}>
      <main
        class="flex-column flex-fill"
        bind:this={main}
        tabindex="-1"
        aria-label={text.call.participants}
        data-region
      >
        {#if !hasHeader}<h1 class="visually-hidden">{call.meetingName}</h1>{/if}
        <div class="tools">
          {#if parts}<parts.DrawingTools {whiteboards} {roster} {permissions} />{/if}
        </div>
        <div class="layers" class:docked={isDocked} class:roomy={!LOW.current && !isMaximized && !hasSheet}>
          <div
            class="notices"
            class:at-end={isAtEnd}
            class:repeats-ballot={notices.shown.at(-1)?.key === 'polls' && call.polls.unanswered > 0}
            style:--dock={isDocked ? `${noticesHeight}px` : undefined}
            class:whole={notices.shown.at(-1)?.stays}
            bind:clientHeight={noticesHeight}
          >
            {#if isJoined && !webinar.isWebinar}<PresenceNotice
                {call}
                isHidden={hasSheet || isSideways || (isDocked && notices.shown.length > 0)}
              />{/if}
            <Notices {notices} bind:openPanel={call.openPanel} />
            <div class="prompts"><CallBanners {call} /></div>
            <!-- Last, so that their buttons stay in place while other notices come and go. -->
            <div class="modes" bind:clientWidth={modes.width} bind:clientHeight={modes.height}>
              <CallModes {call} />
            </div>
          </div>
          <div class="tiles" style:--covered="{isDocked ? 0 : noticesHeight}px" style:--modes="{cover.height}px">
            <Stage {call} {layout} {cover} />
            {#if parts && isAlone && offersInvitation && panel === undefined}
              <parts.AloneCard {call} onclose={() => (offersInvitation = false)} />
            {/if}
            {#if parts}<parts.StageReactions {call} {hasSlide} {people} />{/if}
            {#if parts && !hasSlide}<parts.CaptionOverlay {captions} {roster} />{/if}
            <!-- Without the header, the indicator is shown over the tiles. -->
            {#if !hasHeader}
              <div class="recording">
                <RecordingIndicator {recordings} onopen={() => (call.openDialog = 'recording')} />
              </div>
            {/if}
          </div>
          {#if parts && hasSlide && captions.isShown && !hasSheet}
            <div class="captions" data-size={captions.size}><parts.CaptionOverlay {captions} {roster} /></div>
          {/if}
        </div>
        {#if isJoined}
          {#if parts}<parts.RealTimeText {call} />{/if}
          <CallAnnouncements {call} />
          <RosterNeeds {call} />
          <CallDevices {call} />
        {/if}
      </main>
      {#if panel}
        <SidePanel {panel} isTyping={visible !== undefined} onclose={() => (call.openPanel = undefined)}>
          <PanelContent {call} />
        </SidePanel>
      {/if}
    </div>
    {#if visible === undefined && !isMaximized}
      <CallBar
        {call}
        {page}
        pages={isSideways || (panel && (SHEET.current || LOW.current)) ? 1 : pages}
        isUpright={isSideways}
      />
    {/if}
    {#if isJoined}
      <FileDrop {chat} {permissions} onslides={mayAddSlides(permissions) ? offerSlides : undefined} />
      <OpenDialog {call} />
      <Subscriptions {call} {layout} />
    {/if}
    {#each call.streams as slot (slot.key)}
      {#if slot.kind === 'audio'}<SlotAudio stream={slot.stream} mid={slot.mid} audible={call.sound.plays(slot)} />{/if}
    {/each}
  </div>
</div>

<style>
  .call {
    position: relative;
    height: 100dvh;
    background: var(--ground);
  }

  /* Keep the call above a phone's keyboard, wherever the browser has scrolled. */
  .typing {
    position: fixed;
    inset-inline: 0;
  }

  .middle {
    display: flex;
    flex: 1;
    min-width: 0;
    min-height: 0;
  }

  .sideways {
    --slide-tools: 3.4rem;

    flex-direction: row;
  }

  .sheet {
    flex-direction: column;
  }

  /* Keep notices visible above a panel. While the user types, there is room only for the brief ones. */
  .sheet main {
    min-height: min-content;
  }

  .sheet .notices {
    max-height: 35dvh;
  }

  .typing :is(.modes, .prompts, .tools) {
    display: none;
  }

  main {
    min-height: 0;
    margin: 0 clamp(0.6rem, 1.4vw, 1.2rem);
    border-radius: var(--radius-m);
  }

  main:global([data-chosen]) {
    outline: 3px solid var(--accent);
    outline-offset: 2px;
  }

  :is(.maximized, .sideways) main {
    --radius-m: 0px;

    margin: 0;
  }

  /* Unless they are docked, the notices lie over the tiles, so that the videos never move. */
  .layers {
    position: relative;
    display: grid;
    flex: 1;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    min-height: 0;
  }

  .notices,
  .tiles {
    grid-area: 1 / 1;
  }

  .notices {
    z-index: 13;
    align-self: end;
    width: min(52rem, 100%);
    max-height: 100%;
    padding-inline: 0.5rem;
    overflow: auto;
    pointer-events: none;
  }

  /* A whiteboard has its tools at the start. */
  .at-end {
    --before: auto;

    justify-self: end;
  }

  .notices :global(.banner) {
    max-width: min(var(--widest, 27rem), 100%);
    margin-inline: var(--before, 0) 0;
    /* Sets it off from a tile without video. */
    border-color: #59616f;
    box-shadow: 0 1px 6px rgb(0 0 0 / 45%);
    pointer-events: auto;
  }

  /* These stay for long, so they are as low as possible. */
  .modes {
    --widest: 51rem;

    display: flow-root;
    width: fit-content;
    margin-inline: var(--before, 0) 0;
  }

  /* A group of buttons has its own line. */
  .prompts :global(.banner:has(button + button)) {
    width: auto;
    padding: 0.3rem 0.5rem 0.5rem;
    padding-inline-start: 1rem;
  }

  .prompts :global(.banner:has(button + button) p) {
    flex-basis: calc(100% - 3rem);
  }

  @media (max-width: 560px) {
    .modes,
    .notices :global(.banner:has(button)) {
      width: auto;
    }
  }

  .docked {
    grid-template-rows: minmax(0, 1fr) auto auto;
  }

  .docked .notices {
    --lines: 1;

    display: flex;
    flex-wrap: wrap;
    grid-row: 3;
    align-items: end;
    justify-content: center;
    width: auto;
    max-height: 50dvh;
    padding: 0;
    pointer-events: auto;
  }

  /* One line would cut off how to withdraw a consent. */
  @media (max-width: 560px) {
    .docked .notices {
      --lines: 2;
    }
  }

  /* A notice that stays, such as a message to all rooms, is meant to be read in full. */
  .layers .notices.whole {
    --lines: 12;
  }

  /* The ballot is on screen, so only screen readers need the notice of a new poll. */
  .repeats-ballot :global([data-testid='notices']:not(:focus-within)) {
    position: absolute;
    clip-path: inset(50%);
  }

  /* The row always has room for one notice, so that the slide doesn't move whenever one comes or goes. */
  .docked.roomy .notices {
    min-height: calc(50px + 0.5rem);
  }

  /* Brief notices shrink instead of taking another line. */
  .docked .notices > :global(:is([role='status'], [data-region]):has(.banner)) {
    display: flex;
    flex: 1 1 10rem;
    min-width: 0;
    max-width: max-content;
  }

  .docked .notices > :global([role='status'] p) {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }

  .docked .notices :global(.banner) {
    max-width: calc(100% - 0.5rem);
    margin: 0.5rem 0.25rem 0;
    box-shadow: none;
  }

  /* A docked question has the width for its buttons on the same line. */
  @media (min-width: 761px) {
    .docked .prompts :global(.banner:has(button + button)) {
      padding-block: 0.15rem;
    }

    .docked .prompts :global(.banner:has(button + button) p) {
      flex-basis: auto;
      max-width: 40rem;
    }
  }

  .captions {
    --captions-max: calc(100% - 0.3rem);
    --captions-bottom: 0;

    position: relative;
    grid-area: 2 / 1;
    height: min(5.5rem, 18dvh);
  }

  .captions:is([data-size='large'], [data-size='huge']) {
    height: min(8rem, 25dvh);
  }

  .tiles {
    position: relative;
    display: flex;
    gap: 10px;
    min-width: 0;
    min-height: 0;
  }

  @media (orientation: portrait) {
    .tiles {
      flex-direction: column;
    }
  }

  .recording {
    position: absolute;
    z-index: 10;
    top: 0.4rem;
    inset-inline-start: 0.4rem;
  }
</style>
