<script lang="ts">
  // The bottom layer of a tile: the local camera or screen, or the participant's initials.
  import CameraView from '../../devices/CameraView.svelte';
  import PersonAvatar from '../../features/participants/PersonAvatar.svelte';
  import type { Rect } from '../../ui/rect';
  import type { Tile } from './tiles';

  interface Props {
    tile: Tile;
    rect: Rect;
    /** Whether the tile floats in the corner of another tile. */
    raised: boolean;
    /** The local video. */
    video: MediaStreamTrack | undefined;
    /** Called with the local video's aspect ratio. */
    onratio: (ratio: number) => void;
  }

  let { tile, rect, raised, video, onratio }: Props = $props();

  /** Space for the name at the bottom. */
  const LABEL_HEIGHT = 34;
  const size = $derived(Math.max(28, Math.min(rect.width, rect.height - LABEL_HEIGHT) * 0.4));
</script>

<div
  class="tile centred"
  class:raised
  style:inset-inline-start="{rect.left}px"
  style:top="{rect.top}px"
  style:width="{rect.width}px"
  style:height="{rect.height}px"
>
  {#if video}
    <CameraView track={video} isScreen={tile.source === 'screen'} {onratio} />
  {:else if tile.source === 'camera'}
    <span style:margin-bottom="{rect.height < 4 * LABEL_HEIGHT ? LABEL_HEIGHT - 6 : 0}px">
      <PersonAvatar person={tile} size="{size}px" />
    </span>
  {/if}
</div>

<style>
  .tile {
    position: absolute;
    overflow: hidden;
    border-radius: var(--radius-m);
    background: var(--tile);
  }

  .raised {
    z-index: 3;
    box-shadow: 0 4px 22px rgb(0 0 0 / 34%);
  }
</style>
