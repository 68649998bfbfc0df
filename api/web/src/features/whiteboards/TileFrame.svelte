<script lang="ts">
  // The frame of a whiteboard or a deck on the stage.
  import type { WhiteboardInfo } from '@plenary/client';
  import type { Snippet } from 'svelte';

  import { returnFocus } from '../../ui/keep-focus';
  import type { Rect } from '../../ui/rect';

  interface Props {
    whiteboard: WhiteboardInfo;
    rect: Rect;
    testid: string;
    children: Snippet;
  }

  let { whiteboard, rect, testid, children }: Props = $props();
</script>

<section
  class="outlined flex-column themed"
  aria-label={whiteboard.name}
  data-testid={testid}
  data-whiteboard={whiteboard.id}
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
