<script lang="ts">
  // The visible tiles in three layers: backgrounds, the videos of the slots, and names. All use the same rectangles.
  import { isAway } from '../../features/participants/away';
  import QualityIndicator from '../../features/quality/QualityIndicator.svelte';
  import { text } from '../../text';
  import type { Call } from '../call.svelte';
  import { aboveCover, type Cover, coveredHeight } from './cover';
  import MoreTile from './MoreTile.svelte';
  import { stageParts } from './parts';
  import SlotVideo from './SlotVideo.svelte';
  import type { StageLayout } from './stage-layout.svelte';
  import { followTouches } from './stage-touches';
  import TileBackground from './TileBackground.svelte';
  import TileOverlay from './TileOverlay.svelte';
  import { NOTES_TILE, type Tile } from './tiles';
  import { audioNotice, videoNotice } from './unavailable';
  import { zoomedPicture } from './zoom';

  let { call, layout, cover }: { call: Call; layout: StageLayout; cover: Cover } = $props();

  /** The width in pixels of the buttons on a shared screen. */
  const ZOOM_BUTTONS_PX = 172;

  const { whiteboards, devices, roster, permissions, notices, webinar } = $derived(call);
  const { arrangement } = $derived(layout);

  let stage: HTMLDivElement | undefined = $state();
  $effect(() => {
    const element = stage;
    if (element === undefined) return;
    const observer = new ResizeObserver(([entry]) => {
      if (entry !== undefined) layout.area = { width: entry.contentRect.width, height: entry.contentRect.height };
    });
    observer.observe(element);
    return () => observer.disconnect();
  });

  /** The key of the touched tile, whose menu button is visible. */
  let touched = $state<string | undefined>();
  $effect(() => {
    if (stage === undefined) return;
    return followTouches(stage, {
      ontouch: (tile) => (touched = tile === touched ? undefined : tile),
      onpin: (tile) => call.view.togglePin(tile),
      onpage: (step) => (call.view.page = Math.min(arrangement.pages - 1, Math.max(0, arrangement.page + step))),
    });
  });

  const tiles = $derived(arrangement.tiles);
  const rects = $derived(
    arrangement.rects.map((rect, index) =>
      tiles[index]?.key === arrangement.raised ? aboveCover(rect, layout.area, cover) : rect,
    ),
  );

  /** The width in pixels that the local tile covers at the bottom of the other tile. */
  const covered = $derived.by(() => {
    const [other, own] = rects;
    return arrangement.pair && other !== undefined && own !== undefined ? other.left + other.width - own.left : 0;
  });

  /** The tile that each slot's video belongs to. */
  const placements = $derived(
    new Map(
      tiles.flatMap((tile, index) => {
        const key = tile.self ? undefined : call.slotOf(tile.participant, tile.source);
        const rect = rects[index];
        if (key === undefined || rect === undefined) return [];
        const picture =
          tile.source === 'screen' ? zoomedPicture(rect, layout.ratioOf(tile), call.view.zoomOf(tile.key)) : undefined;
        return [[key, { rect, picture }] as const];
      }),
    ),
  );

  /** The user's own screen, if they want to see it although it shows this page. */
  let revealed = $state.raw<MediaStreamTrack | undefined>();
  /** A whole monitor usually shows this page. The browser doesn't offer this tab, and doesn't say which window it is. */
  function isMirror({ self, source, participant }: Tile): boolean {
    const { video } = devices.screen;
    if (!self || source !== 'screen' || video === revealed) return false;
    return video?.getSettings().displaySurface === 'monitor' && whiteboards.annotationOf(participant) === undefined;
  }

  const parts = $derived(stageParts.module);
  const lacksParts = $derived(parts === undefined && tiles.some((tile) => tile.whiteboard ?? tile.source === 'screen'));
  $effect(() => {
    // Try again if the prefetch has failed.
    if (lacksParts) void loadParts();
  });

  async function loadParts(): Promise<void> {
    if (await stageParts.load()) return;
    notices.show({ key: 'stage', title: text.call.partsNotLoaded, text: text.app.pageNotLoadedHint, stays: true });
  }

  /** A webinar's attendees don't know of each other's hands, so each of them would seem to be first. */
  const handPlaces = $derived(webinar.isAttendee && webinar.hasStage ? undefined : roster.handPlaces);
  const slots = $derived(new Map(call.slots.map((slot) => [slot.key, slot])));
</script>

<div class="stage flex-fill" bind:this={stage} data-testid="stage">
  {#each tiles as tile, index (tile.key)}
    {@const rect = rects[index]}
    {#if rect && !tile.whiteboard && tile !== NOTES_TILE && tile.more === undefined}
      <TileBackground
        {tile}
        {rect}
        raised={tile.key === arrangement.raised}
        video={isMirror(tile) ? undefined : layout.ownVideo(tile)}
        onratio={(ratio) => layout.setRatio(tile.key, ratio)}
      />
    {/if}
  {/each}
  {#each call.streams as slot (slot.key)}
    {#if slot.kind === 'video'}
      <SlotVideo
        stream={slot.stream}
        mid={slot.mid}
        rect={placements.get(slot.key)?.rect}
        picture={placements.get(slot.key)?.picture}
        frozen={slots.get(slot.key)?.frozen ?? false}
        uncertain={slots.get(slot.key)?.uncertain ?? false}
        onratio={(ratio) => layout.setRatio(slot.key, ratio)}
        onframe={(rtpTimestamp) => call.frameShown(slot.key, rtpTimestamp)}
        participant={slots.get(slot.key)?.shown?.participant}
        participantinframe={(rtpTimestamp) => call.meeting.received.participantInFrame(slot.key, rtpTimestamp)}
      />
    {/if}
  {/each}
  {#each tiles as tile, index (tile.key)}
    {@const rect = rects[index]}
    {@const member = roster.participants.get(tile.participant)}
    {@const inset = rect ? coveredHeight(rect, layout.area, cover) : 0}
    {#if rect && tile.more !== undefined}
      <MoreTile count={tile.more} {rect} onclick={() => (call.openPanel = 'people')} />
    {:else if rect && tile === NOTES_TILE}
      {#if parts}<parts.SharedNotes {call} rect={{ ...rect, height: rect.height - inset }} />{/if}
    {:else if rect && tile.whiteboard?.slides}
      {#if parts}
        <parts.SlideLayer
          {call}
          key={tile.key}
          isAside={arrangement.hasSlide && index > 0}
          whiteboard={tile.whiteboard}
          rect={{ ...rect, height: rect.height - inset }}
        />
      {/if}
    {:else if rect && tile.whiteboard}
      {#if parts}<parts.WhiteboardTile
          {whiteboards}
          {roster}
          {permissions}
          {notices}
          whiteboard={tile.whiteboard}
          rect={{ ...rect, height: rect.height - inset }}
        />{/if}
    {:else if rect}
      <TileOverlay
        {tile}
        {rect}
        {inset}
        name={call.titleOf(tile)}
        raised={tile.key === arrangement.raised}
        covered={tile.self ? 0 : tile.source === 'screen' ? Math.min(ZOOM_BUTTONS_PX, rect.width / 2) : covered}
        speaking={tile.source === 'camera' && roster.speakers.includes(tile.participant)}
        handPlace={tile.source === 'camera' ? (handPlaces?.get(tile.participant) ?? 0) : 0}
        role={tile.source === 'camera' ? member?.role : undefined}
        away={tile.source === 'camera' && isAway(member)}
        videoNotice={videoNotice(tile, call.unavailable)}
        audioNotice={audioNotice(tile, call.unavailable)}
        pinned={call.view.isPinned(tile.key)}
        spotlighted={tile.source === 'camera' && member?.spotlighted_at !== undefined}
        touched={touched === tile.key}
      >
        {#snippet marks()}<QualityIndicator {roster} participant={tile.participant} />{/snippet}
        {#snippet layer()}
          {#if parts && isMirror(tile)}
            <parts.MirrorCover onshow={() => (revealed = devices.screen.video)} />
          {:else if parts && tile.source === 'screen'}
            <parts.ScreenLayer {call} {tile} {rect} ratio={layout.ratioOf(tile)} />
          {/if}
        {/snippet}
        {#if member && parts}<parts.ParticipantMenu {call} {member} />{/if}
      </TileOverlay>
    {/if}
  {/each}
  {#if parts && call.tiles.length === 0 && webinar.hasStage}<parts.EmptyStage />{/if}
  {#each arrangement.dividers as divider (divider.name)}
    {#if parts}<parts.Divider {divider} onshare={(share) => call.view.setShare(divider.name, share)} />{/if}
  {/each}
</div>
{#if parts}<parts.Newest {call} />{/if}
{#if parts && arrangement.isMaximized}<parts.Maximized onexit={() => (call.view.maximized = undefined)} />{/if}

<style>
  .stage {
    position: relative;
    min-height: 0;
    overflow: hidden;
    /* Allow only pinch zoom, so that swipes reach our handler instead of the browser. */
    touch-action: pinch-zoom;
  }
</style>
