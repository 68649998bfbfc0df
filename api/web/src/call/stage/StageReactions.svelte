<script lang="ts">
  // The area in which reactions rise. Beside a slide, that is only the part of the stage with the `people`.
  import Reactions from '../../features/reactions/Reactions.svelte';
  import type { Rect } from '../../ui/rect';
  import type { Call } from '../call.svelte';

  let { call, hasSlide, people }: { call: Call; hasSlide: boolean; people: Rect | undefined } = $props();
</script>

<div
  class="reactions"
  class:visually-hidden={hasSlide && !people}
  class:fill-parent={!hasSlide}
  style:inset-inline-start={people && `${people.left}px`}
  style:top={people && `${people.top}px`}
  style:width={people && `${people.width}px`}
  style:height={people && `${people.height}px`}
>
  <Reactions reactions={call.reactions} roster={call.roster} />
</div>

<style>
  .reactions {
    position: absolute;
    pointer-events: none;
  }
</style>
