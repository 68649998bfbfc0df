<script lang="ts">
  // The top layer of a tile: the name, notices, a menu, and a border around active speakers.
  import type { Snippet } from 'svelte';

  import { peopleText } from '../../features/participants/en';
  import GuestMark from '../../features/participants/GuestMark.svelte';
  import { markedName } from '../../features/participants/guests';
  import { handsText } from '../../features/reactions/en';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import type { Rect } from '../../ui/rect';
  import type { Tile } from './tiles';

  interface Props {
    tile: Tile;
    name: string;
    rect: Rect;
    /** Whether the tile floats in the corner of another tile. */
    raised: boolean;
    /** The width in pixels that the corner tile or buttons cover beside the name, including their margin. */
    covered: number;
    /** The height in pixels that notices cover at the bottom. */
    inset: number;
    speaking: boolean;
    /** The raised hand's position in the queue, starting at 1; 0 if it is not raised. */
    handPlace: number;
    /** The participant's role, as the server names it. */
    role: string | undefined;
    /** The participant has set "Be right back". */
    away: boolean;
    /** Why there is no video. */
    videoNotice: string | undefined;
    /** Why there is no audio. */
    audioNotice: string | undefined;
    pinned: boolean;
    spotlighted: boolean;
    /** The tile was touched, which reveals its menu. */
    touched: boolean;
    /** An overlay directly above the video, below the labels. */
    layer?: Snippet;
    /** Marks in the corner, beside the raised hand. */
    marks: Snippet;
    /** The menu. */
    children: Snippet;
  }

  let {
    tile,
    name,
    rect,
    raised,
    covered,
    inset,
    speaking,
    handPlace,
    role,
    away,
    videoNotice,
    audioNotice,
    pinned,
    spotlighted,
    touched,
    layer,
    marks,
    children,
  }: Props = $props();

  /** The minimum tile width for showing the name followed by "(you)". */
  const OWN_NAME_PX = 140;
  /** In a narrower tile, the guest mark would leave little of the name, so it goes to the top. */
  const GUEST_MARK_PX = 200;

  const title = $derived(
    raised || (tile.self && tile.source === 'camera' && rect.width < OWN_NAME_PX) ? text.tiles.you : name,
  );
  const isNarrow = $derived(rect.width < GUEST_MARK_PX);
  const shownRole = $derived(role === 'host' || role === 'co_host' ? peopleText.roles[role] : undefined);
</script>

<div
  class="tile"
  class:raised
  class:speaking
  class:touched
  role="group"
  aria-label={text.tiles.description(markedName(name, tile.unverified && !tile.self, tile.telephone), {
    role: shownRole,
    muted: tile.muted,
    speaking,
    away,
  })}
  data-testid="tile"
  data-key={tile.key}
  data-participant={tile.participant}
  data-source={tile.source}
  style:inset-inline-start="{rect.left}px"
  style:top="{rect.top}px"
  style:width="{rect.width}px"
  style:height="{rect.height}px"
  style:--inset="{inset}px"
>
  {@render layer?.()}
  {#if videoNotice}<span class="notice centred fill-parent over-video"><span>{videoNotice}</span></span>{/if}
  {#if audioNotice}<span class="notice audio centred fill-parent over-video">{audioNotice}</span>{/if}
  {#if away}<span class="away flex-row">
      <Icon name="clock" size={18} /><span class="truncate">{text.tiles.away}</span>
    </span>{:else if isNarrow && tile.unverified && !tile.self}
    <span class="guest flex-row over-video"><GuestMark person={tile} /></span>
  {/if}
  <div class="corner">
    <div class="menu over-video">{@render children()}</div>
    {@render marks()}
    {#if handPlace > 0}
      <span
        class="hand flex-row accent-colours"
        role="img"
        data-testid="hand-badge"
        title={handsText.place(handPlace)}
        aria-label={handsText.place(handPlace)}
      >
        <Icon name="hand" size={18} />{handPlace}
      </span>
    {/if}
  </div>
  <div class="bottom wrap-row" style:inset-inline-end="{covered + 6}px">
    <span class="label flex-row over-video" data-testid="label">
      {#if tile.muted && tile.source === 'camera'}<Icon name="mic-off" size={16} />{/if}
      {#if pinned}<Icon name="pin" size={16} />{:else if spotlighted}<Icon name="spotlight" size={16} />{/if}
      <span class="truncate" dir="auto">{title}</span>
      {#if !tile.self && !isNarrow}<GuestMark person={tile} />{/if}
    </span>
    {#if shownRole && !raised}<span class="role over-video" data-testid="role">{shownRole}</span>{/if}
  </div>
</div>

<style>
  .tile {
    --controls: 1;

    position: absolute;
    z-index: 2;
    border-radius: var(--radius-m);
  }

  /* The name and the buttons cover a shared screen only while the user points at it, or has touched or focused it. */
  [data-source='screen']:not(:focus-within, .touched) {
    --controls: 0;
  }

  @media (hover: none) {
    [data-source='screen']:not(:focus-within, .touched) {
      --controls-events: none;
    }
  }

  /* Raise the tile, so that its open menu appears above all other tiles. */
  .tile:focus-within {
    z-index: 9;
  }

  .tile::after {
    position: absolute;
    inset: 0;
    border: 3px solid transparent;
    border-radius: inherit;
    content: '';
    pointer-events: none;
    transition: border-color 140ms ease;
  }

  .speaking::after {
    border-color: var(--speaking);
  }

  /* Forced colours would make the transparent border of every tile visible. */
  @media (forced-colors: active) {
    [role='group']:not(.speaking)::after {
      border-color: Canvas;
    }
  }

  .raised {
    z-index: 4;
  }

  .bottom {
    position: absolute;
    bottom: calc(6px + var(--inset));
    inset-inline-start: 6px;
    justify-content: space-between;
    gap: 6px;
    /* The name has priority: a role that doesn't fit wraps to a second line, which is clipped. */
    height: 1.6rem;
    overflow: hidden;
    opacity: var(--controls);
    pointer-events: none;
  }

  .label {
    gap: 0.35rem;
    min-width: 0;
    max-width: 100%;
    height: 1.6rem;
    padding: 0 0.6rem;
    border-radius: 8px;
    font-size: 0.86rem;
  }

  .role {
    flex: none;
    padding: 0.15rem 0.5rem;
    border-radius: 8px;
    font-size: 0.78rem;
  }

  .corner {
    position: absolute;
    z-index: 1;
    top: 6px;
    inset-inline-end: 6px;
    display: flex;
    align-items: flex-start;
    gap: 6px;
  }

  /* The menu must not be clickable while it is invisible. */
  .menu {
    border-radius: var(--radius-s);
    opacity: 0;
    pointer-events: none;
    transition: opacity 120ms ease;
  }

  /* In Chromium, focus in a popover doesn't make its ancestors match :focus-within. */
  .menu:is(:focus-within, :has(:global([popover]))),
  .touched .menu {
    opacity: 1;
    pointer-events: auto;
  }

  /* Reveal the menu on hover only with a mouse, because phones treat a touch as hovering. */
  @media (hover: hover) {
    .tile[data-source]:hover {
      --controls: 1;
    }

    .tile:hover .menu {
      opacity: 1;
      pointer-events: auto;
    }
  }

  .hand {
    gap: 0.2rem;
    padding: 0.15rem 0.5rem;
    border-radius: 8px;
    font-weight: 600;
  }

  .away {
    position: absolute;
    z-index: 1;
    top: 8px;
    inset-inline-start: 8px;
    max-width: calc(100% - 16px);
    gap: 0.3rem;
    padding: 0.15rem 0.5rem;
    border-radius: 8px;
    background: var(--surface);
    color: var(--text);
    font-size: 0.86rem;
  }

  .guest {
    position: absolute;
    top: 6px;
    inset-inline-start: 6px;
    border-radius: 1em;
  }

  .notice {
    padding: 0.5rem;
    border-radius: inherit;
    text-align: center;
  }

  /* Opaque, or the avatar's initial would show through the text. */
  .notice span {
    padding: 0.5rem;
    border-radius: inherit;
    background: #242932;
  }

  /* Keep the audio notice at the top of the tile, so that the video stays visible. */
  .audio {
    bottom: auto;
    border-radius: var(--radius-m) var(--radius-m) 0 0;
    font-size: 0.86rem;
  }
</style>
