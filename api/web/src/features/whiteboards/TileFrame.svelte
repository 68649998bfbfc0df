<script lang="ts">
  // The frame of a whiteboard, a deck or the notes on the stage.
  import type { Snippet } from 'svelte';

  import { returnFocus } from '../../ui/keep-focus';
  import type { Rect } from '../../ui/rect';

  interface Props {
    label: string;
    /** The whiteboard's id. */
    whiteboard?: string;
    rect: Rect;
    testid: string;
    children: Snippet;
  }

  let { label, whiteboard, rect, testid, children }: Props = $props();
</script>

<section
  class="outlined flex-column themed"
  aria-label={label}
  data-testid={testid}
  data-whiteboard={whiteboard}
  style:inset-inline-start="{rect.left}px"
  style:top="{rect.top}px"
  style:width="{rect.width}px"
  style:height="{rect.height}px"
  {@attach returnFocus}
>
  {@render children()}
</section>

<style>
  section {
    position: absolute;
    z-index: 2;
    overflow: hidden;
  }
</style>
