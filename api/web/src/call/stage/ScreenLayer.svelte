<script lang="ts">
  // The layer over a shared screen: its drawing, and the gestures and buttons for zoom and full screen.
  import { onMount } from 'svelte';

  import Annotation from '../../features/whiteboards/Annotation.svelte';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import type { IconName } from '../../ui/icons';
  import type { Rect } from '../../ui/rect';
  import type { Call } from '../call.svelte';
  import type { Tile } from './tiles';
  import { DOUBLE_TAP, MAX_SCALE, moved, zoomedPicture, type Move, type Point } from './zoom';
  import { followZoom, moveOfKey, ZOOM_STEP } from './zoom-gestures';

  /** `ratio` is the video's aspect ratio. */
  let { call, tile, rect, ratio }: { call: Call; tile: Tile; rect: Rect; ratio: number | undefined } = $props();

  /** The minimum tile size for the zoom buttons. A smaller tile only has the one for full screen. */
  const BUTTONS_PX = 260;
  const words = text.zoom;
  const id = $props.id();

  const { view, whiteboards, roster, permissions, notices } = $derived(call);
  const key = $derived(tile.key);
  const isOwn = $derived(tile.self);
  const zoom = $derived(view.zoomOf(key));
  const isMaximized = $derived(view.maximized === key);
  const centre = $derived({ x: rect.width / 2, y: rect.height / 2 });

  const onmove = (move: Move): void => view.setZoom(key, moved(rect, ratio, zoom, move));
  const zoomBy = (factor: number, at: Point = centre): void => onmove({ from: at, to: at, factor });
  const ontoggle = (at: Point): void => zoomBy(zoom.scale > 1 ? 0 : DOUBLE_TAP, at);

  onMount(() => {
    const shown = key;
    return () => call.view.forgetScreen(shown);
  });

  function onkeydown(event: KeyboardEvent): void {
    const move = moveOfKey(event, centre);
    if (move === undefined) return;
    onmove(move);
    event.preventDefault();
  }
</script>

{#snippet button(testid: string, icon: IconName, label: string, onclick: () => void, isDisabled = false)}
  <!-- `aria-disabled` lets the button keep the focus when the zoom reaches its limit. -->
  <button
    type="button"
    aria-label={label}
    aria-disabled={isDisabled}
    title={label}
    data-testid={testid}
    {onclick}
    {onkeydown}
  >
    <Icon name={icon} size={20} />
  </button>
{/snippet}

<!-- A click focuses the picture, so that the keys work. Keyboard users reach the same keys through the buttons. -->
<!-- svelte-ignore a11y_no_static_element_interactions -->
<div
  class="surface fill-parent"
  tabindex="-1"
  onkeydown={(event) => !isOwn && event.target === event.currentTarget && onkeydown(event)}
  class:zoomable={!isOwn}
  data-zoomed={zoom.scale > 1 || undefined}
  {@attach (surface) => (isOwn ? undefined : followZoom(surface, { onmove, ontoggle }))}
>
  <Annotation
    {whiteboards}
    {roster}
    {permissions}
    {notices}
    participant={tile.participant}
    name={call.titleOf(tile)}
    {rect}
    picture={zoomedPicture(rect, ratio, zoom)}
  />
</div>
{#if !isOwn}
  <div class="buttons over-video" role="group" aria-label={words.title} aria-describedby={id}>
    <span {id} hidden>{words.keys}</span>
    {#if rect.width >= BUTTONS_PX}
      {@render button('zoom-out', 'minus', words.out, () => zoomBy(1 / ZOOM_STEP), zoom.scale === 1)}
      <button type="button" title={words.fit} data-testid="zoom-level" onclick={() => zoomBy(0)} {onkeydown}>
        {words.level(zoom.scale)}<span class="visually-hidden">{words.fit}</span>
      </button>
      {@render button('zoom-in', 'plus', words.in, () => zoomBy(ZOOM_STEP), zoom.scale === MAX_SCALE)}
    {/if}
    {@render button(
      'maximize',
      isMaximized ? 'exit-full-screen' : 'full-screen',
      isMaximized ? text.view.exitFullScreen : text.view.fullScreen,
      () => (view.maximized = isMaximized ? undefined : key),
    )}
  </div>
{/if}

<style>
  .surface {
    /* Unlike `hidden`, `clip` keeps the browser from scrolling to a focused element. */
    overflow: hidden;
    overflow: clip;
    border-radius: inherit;
    outline-offset: -3px;
  }

  .zoomable {
    touch-action: none;
    user-select: none;
  }

  [data-zoomed] {
    cursor: grab;
  }

  .buttons {
    position: absolute;
    z-index: 1;
    bottom: calc(6px + var(--inset));
    inset-inline-end: 6px;
    display: flex;
    border-radius: var(--radius-s);
    opacity: var(--controls);
    pointer-events: var(--controls-events, auto);
    transition: opacity 120ms ease;
  }

  button {
    position: relative;
    display: grid;
    place-items: center;
    min-width: 40px;
    height: 40px;
    padding: 0 2px;
    border: 0;
    border-radius: inherit;
    background: none;
    font-size: 0.86rem;
    font-variant-numeric: tabular-nums;
  }

  button:hover {
    background: rgb(128 128 128 / 30%);
  }

  [aria-disabled='true'] {
    opacity: 0.5;
  }
</style>
