<script lang="ts">
  // A deck on the stage. Its controls are in the header, so that they don't cover the page. While the deck is not
  // shown to everyone, the user turns its pages only for themselves.
  import { canModerate, SLIDE_LIMITS, Slides, type SlideInfo, type WhiteboardInfo } from '@plenary/client';
  import { onMount, untrack } from 'svelte';

  import { callErrorMessage, ignoreFailedRequest } from '../../rest/errors';
  import { inBrowser } from '../../storage/store';
  import { text } from '../../text';
  import ActionMenu from '../../ui/ActionMenu.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import type { MenuAction } from '../../ui/menu-item';
  import type { Notices } from '../../ui/notices.svelte';
  import type { Rect } from '../../ui/rect';
  import EncryptionNote from '../encryption/EncryptionNote.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { mayPresent } from '../whiteboards/decks';
  import { whiteboardsText } from '../whiteboards/en';
  import PictureLayer from '../whiteboards/PictureLayer.svelte';
  import TileFrame from '../whiteboards/TileFrame.svelte';
  import type { WhiteboardState } from '../whiteboards/whiteboards.svelte';
  import { deckActions } from './deck-actions';
  import { imports } from './import.svelte';
  import { isClickerKey, targetOf } from './keys';
  import { presents } from './presenter';
  import { SlideImages, SPREAD_MS } from './slide-images';
  import SlideButton from './SlideButton.svelte';
  import SlideDrawing from './SlideDrawing.svelte';
  import SlideImage from './SlideImage.svelte';
  import SlidePager from './SlidePager.svelte';
  import SlidePointer from './SlidePointer.svelte';
  import SlideText from './SlideText.svelte';
  import SlideThumbnails from './SlideThumbnails.svelte';
  import { slideTexts } from './texts.svelte';
  import { Turns } from './turns.svelte';

  interface Props {
    whiteboards: WhiteboardState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    /** The deck. Its id must not change. */
    whiteboard: WhiteboardInfo;
    rect: Rect;
    /** The rectangle of the page, relative to the room below the header. */
    picture: Rect;
    isZoomed: boolean;
    isMaximized: boolean;
    /** The controls are beside the page, because the screen is low. */
    isSideways: boolean;
    zoomTools: readonly MenuAction[];
    /** Listens for zoom gestures until the returned function is called. */
    gestures: (surface: HTMLElement) => () => void;
    /** Reports the room below the header, and the visible page with its aspect ratio. */
    onframe: (frame: { width: number; height: number; page: number; ratio: number }) => void;
    /** Gets the keys in the tile that turn no page. */
    onzoomkey: (event: KeyboardEvent) => void;
    /** Returns to the presenter's view. Set only while the user has their own. */
    onfollow: (() => void) | undefined;
    /** Gives the slide the stage. Set only while it is small, and has no room for controls. */
    onenlarge: (() => void) | undefined;
    onpdf: () => void;
    onmaximize: () => void;
  }

  let {
    whiteboards,
    roster,
    permissions,
    notices,
    whiteboard,
    rect,
    picture,
    isZoomed,
    isMaximized,
    isSideways,
    zoomTools,
    ...on
  }: Props = $props();

  /** How many pages a presenter's browser loads in advance. */
  const PREFETCHED = 2;
  /** Below this width, the controls need the whole header. */
  const NARROW_PX = 520;
  /** Below this width, the optional tools are in the menu. */
  const ALL_TOOLS_PX = 720;
  const ARROWS = /^Arrow(?:Left|Right|Up|Down)$/u;
  const THUMBNAILS_KEY = 'plenary.thumbnails';

  const id = untrack(() => whiteboard.id);
  const slides = untrack(() => new Slides(whiteboards.meeting));
  const images = new SlideImages(slides, id, (number) =>
    whiteboard.slides?.current?.page === number ? whiteboard.slides.key : undefined,
  );
  const turns = new Turns(
    () => whiteboard.slides?.current?.page,
    (page) => slides.turn(id, page),
  );

  const words = $derived(slideTexts.slides);
  const pages = $derived(whiteboard.slides?.pages ?? 0);
  const ready = $derived(whiteboard.slides?.ready ?? 0);
  const isShown = $derived(whiteboards.shown?.id === id);
  const isPresenter = $derived(mayPresent(whiteboard, permissions, roster.selfId));
  const isPresenting = $derived(isShown && presents(whiteboard, roster));
  const presenterName = $derived(roster.nameById(whiteboard.slides?.presenter ?? ''));
  const closesForAll = $derived(isShown && (isPresenter || canModerate(roster.self)));
  const mayDraw = $derived(isShown && permissions.denial('draw') === undefined);
  const isDrawing = $derived(mayDraw && whiteboards.drawingOnSlides === id);
  let wantsPointer = $state(false);
  const isPointing = $derived(wantsPointer && isShown && isPresenter);
  const mayPoint = (participant: string): boolean =>
    presents(whiteboard, roster, participant) ||
    (roster.participants.get(participant)?.role ?? 'attendee') !== 'attendee';

  /** While the deck is not shown: the pages that the user may read, and the one that they have chosen. */
  let readable = $state.raw<readonly SlideInfo[]>([]);
  let chosen = $state(0);
  const slide = $derived(
    isShown ? whiteboard.slides?.current : (readable.find((one) => one.page === chosen) ?? readable[0]),
  );
  const page = $derived(isShown ? turns.page : slide?.page);
  const available = $derived(
    isShown
      ? Array.from({ length: isPresenter ? ready : 0 }, (_, index) => index + 1)
      : readable.map((one) => one.page),
  );

  const awaitsNext = $derived(
    page === ready && ready < pages && [...imports.values()].some((one) => one.deck === id && one.isRunning),
  );

  /** The page whose image is visible. */
  let visible = $state.raw<{ page: number; ratio: number } | undefined>();
  let [width, height] = $state([0, 0]);
  const room = $derived({ ...rect, width, height });
  let hasThumbnails = $state(inBrowser.get(THUMBNAILS_KEY) !== undefined);
  /** This stays set, so that a lecturer's clicker keeps working after a co-host has turned a page. */
  let hasPresented = false;

  const tools = $derived.by(() => {
    const tool = (name: string, icon: MenuAction['icon'], label: string, isChecked: boolean, run: () => void) =>
      ({ name, icon, label, isChecked, run }) satisfies MenuAction;
    return [
      ...(available.length > 1
        ? [tool('thumbnails', 'layout-grid', words.thumbnails, hasThumbnails, toggleThumbnails)]
        : []),
      ...zoomTools,
      ...(isShown && isPresenter ? [tool('pointer', 'pointer', words.pointer, isPointing, togglePointer)] : []),
    ];
  });
  const hasAllTools = $derived(rect.width >= ALL_TOOLS_PX && !isSideways);
  /** Without the pager, even a phone has room for this one. */
  const isInHeader = ({ name }: MenuAction): boolean => hasAllTools || (name === 'fit-width' && available.length === 0);

  const report = (title: string) => (cause: unknown) =>
    notices.show({ key: 'action', title, text: callErrorMessage(cause) });

  function turn(to: number): void {
    if (isShown) turns.turn(to).catch(report(words.notTurned));
    else chosen = to;
  }

  function toggleThumbnails(): void {
    hasThumbnails = !hasThumbnails;
    inBrowser.set(THUMBNAILS_KEY, hasThumbnails ? 'shown' : undefined);
  }

  function togglePointer(): void {
    wantsPointer = !isPointing;
    if (isDrawing) whiteboards.drawOnSlides(undefined);
  }

  /** The arrow keys turn pages for those who can. They pan with Shift, and for everyone else. */
  function zoomByKey(event: KeyboardEvent): void {
    const turnsPage = ARROWS.test(event.key) && !event.shiftKey && available.length > 0;
    const isTaken = event.target instanceof Element && event.target.closest('input, [role=menu], [data-drawable]');
    if (!turnsPage && !isTaken && !event.defaultPrevented) on.onzoomkey(event);
  }

  function close(): void {
    if (closesForAll) whiteboards.client.show(id, false).catch(report(words.stop));
    else whiteboards.choose(undefined);
  }

  function onkeydown(event: KeyboardEvent): void {
    const place = available.indexOf(page ?? 0) + 1;
    const to = place === 0 ? undefined : available[(targetOf(event, place, available.length, hasPresented) ?? 0) - 1];
    if (to === undefined) return;
    event.preventDefault();
    event.stopPropagation();
    turn(to);
  }

  function onkeydowncapture(event: KeyboardEvent): void {
    if (isClickerKey(event)) onkeydown(event);
    // A clicker's button for starting a slide show sends F5, which would reload the page.
    if (isPresenting && event.key === 'F5' && !event.ctrlKey) event.preventDefault();
  }

  $effect(() => turns.follow());
  $effect(() => {
    if (isDrawing) wantsPointer = false;
  });
  $effect(() => {
    if (isPresenting) hasPresented = true;
  });
  $effect(() => on.onframe({ width, height, page: 0, ratio: slide ? slide.width / slide.height : 1, ...visible }));
  $effect(() => {
    if (isShown || ready === 0) return;
    slides.pages(id).then(
      (all) => (readable = all),
      untrack(() => report(whiteboardsText.slides)),
    );
  });
  $effect(() => {
    const after = visible?.page;
    if (after === undefined) return;
    for (const next of available.filter((one) => one > after).slice(0, PREFETCHED))
      images.load(next, 'small').catch(ignoreFailedRequest);
  });
  /** The page that an attendee will probably need next. */
  const upcoming = $derived(
    isShown && !isPresenter && page !== undefined && page === visible?.page && page < ready ? page + 1 : undefined,
  );
  $effect(() => (upcoming === undefined ? undefined : images.prefetch(upcoming)));
  onMount(() => () => {
    if (whiteboards.drawingOnSlides === id) whiteboards.drawingOnSlides = undefined;
  });
</script>

<svelte:window {onkeydown} {onkeydowncapture} />

<TileFrame label={whiteboard.name} whiteboard={whiteboard.id} {rect} testid="slides-tile">
  <!-- The keys come from the buttons and the page inside. -->
  <!-- svelte-ignore a11y_no_static_element_interactions -->
  <div class="layout" class:sideways={isSideways} onkeydown={zoomByKey}>
    {#if on.onenlarge === undefined}
      <header class="flex-row">
        <h2 class="truncate" class:visually-hidden={isSideways || (rect.width < NARROW_PX && available.length > 0)}>
          {whiteboard.name}
        </h2>
        {#if !isShown}<span class="truncate panel-hint">{whiteboardsText.onlyYou}</span>{/if}
        {#if isPresenting && isZoomed && hasAllTools}
          <span class="truncate panel-hint shrinks">{whiteboardsText.presenting}</span>
        {/if}
        {#if awaitsNext}<span class="truncate panel-hint" role="status">{words.progress(ready + 1, pages)}</span>{/if}
        <EncryptionNote about="whiteboards" isShort />
        {#if page !== undefined}<SlidePager {page} {pages} {available} onturn={turn} />{/if}
        {#each tools.filter(isInHeader) as { name, icon, label, isChecked, run } (name)}
          <IconButton {icon} {label} testid="slide-{name}" aria-pressed={isChecked} onclick={() => void run('')} />
        {/each}
        {#if !isShown && isPresenter && page !== undefined}
          <IconButton
            icon="play"
            label={words.present}
            testid="present-page"
            onclick={() => slides.show(id, page).catch(report(words.present))}
          />
        {:else if mayDraw}
          <IconButton
            icon="edit"
            label={words.draw}
            testid="draw-on-slide"
            aria-pressed={isDrawing}
            onclick={() => whiteboards.drawOnSlides(isDrawing ? undefined : id)}
          />
        {/if}
        <IconButton
          icon={isMaximized ? 'exit-full-screen' : 'full-screen'}
          label={isMaximized ? text.view.exitFullScreen : text.view.fullScreen}
          testid="maximize"
          onclick={on.onmaximize}
        />
        <ActionMenu
          {notices}
          label={whiteboardsText.options(whiteboard.name)}
          actions={[
            ...tools.filter((tool) => !isInHeader(tool)),
            ...deckActions({ whiteboards, roster, permissions }, whiteboard, on.onpdf, slide?.page),
          ]}
          testids={{ button: 'slides-menu', menu: 'slides-actions' }}
        />
        <IconButton
          icon="close"
          label={closesForAll ? words.stop : words.close}
          testid={closesForAll ? 'stop-presenting' : 'close-slides-tile'}
          onclick={close}
        />
      </header>
    {/if}
    <div class="body" class:upright={rect.width < ALL_TOOLS_PX && !isSideways}>
      <!-- A click focuses the page, so that the arrow keys work. -->
      <div
        class="surface"
        tabindex="-1"
        data-slide-surface
        data-zoomed={isZoomed || undefined}
        bind:clientWidth={width}
        bind:clientHeight={height}
        {@attach on.gestures}
      >
        <PictureLayer {picture}>
          {#if page !== undefined}
            <SlideImage
              {images}
              {page}
              {pages}
              needsLarge={Math.max(picture.width, picture.height) * devicePixelRatio > SLIDE_LIMITS.side}
              spreadMs={isShown && !isPresenter ? SPREAD_MS : 0}
              onshown={(shown) => (visible = shown)}
            />
          {/if}
          {#if isShown && visible}
            <SlideDrawing
              {whiteboards}
              {roster}
              {permissions}
              {notices}
              deck={id}
              page={visible.page}
              label={whiteboardsText.annotations.label(whiteboard.name)}
              canDraw={isDrawing}
              {picture}
              {room}
            />
            <SlidePointer
              meeting={whiteboards.meeting}
              deck={id}
              page={visible.page}
              {picture}
              {room}
              {isPointing}
              accepts={mayPoint}
            />
          {/if}
        </PictureLayer>
        <SlideButton {presenterName} onfollow={on.onfollow} onenlarge={on.onenlarge} />
      </div>
      {#if hasThumbnails && page !== undefined && available.length > 1 && on.onenlarge === undefined}
        <SlideThumbnails
          {images}
          {page}
          {pages}
          {available}
          isRow={rect.width < ALL_TOOLS_PX && !isSideways}
          hasPreview={hasAllTools}
          onturn={turn}
        />
      {/if}
    </div>
  </div>
  {#if slide}<SlideText {slide} {pages} />{/if}
</TileFrame>

<style>
  .layout,
  .body {
    display: flex;
    flex: 1;
    min-width: 0;
    min-height: 0;
  }

  .layout:not(.sideways),
  .upright {
    flex-direction: column;
  }

  .sideways header {
    --pager-direction: column;

    flex-flow: column nowrap;
    justify-content: safe center;
    order: 1;
    max-width: 5rem;
    overflow-y: auto;
    border-bottom: 0;
  }

  header {
    flex: none;
    flex-wrap: wrap;
    justify-content: end;
    border-bottom: 1px solid var(--line);
  }

  header :global([aria-pressed='true']) {
    background: var(--line);
  }

  h2 {
    flex: 1 1 0;
    padding-inline: 0.8rem;
    font-size: 0.92rem;
  }

  span {
    padding-inline: 0.5rem;
  }

  /* It must not push the controls into another line. */
  .shrinks {
    flex: 1 1 0;
    text-align: end;
  }

  .surface {
    position: relative;
    flex: 1;
    min-width: 0;
    min-height: 0;
    /* Unlike `hidden`, `clip` keeps the browser from scrolling to a focused element. */
    overflow: hidden;
    overflow: clip;
    background: var(--sunken);
    outline: none;
    touch-action: none;
    user-select: none;
  }
</style>
