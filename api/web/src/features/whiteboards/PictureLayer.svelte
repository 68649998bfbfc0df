<script lang="ts">
  // The area of a slide or a shared screen, which moves and grows as the user zooms.
  import type { Snippet } from 'svelte';

  import type { Rect } from '../../ui/rect';

  let { picture, testid, children }: { picture: Rect; testid?: string; children: Snippet } = $props();
</script>

<div
  style:left="{picture.left}px"
  style:top="{picture.top}px"
  style:width="{picture.width}px"
  style:height="{picture.height}px"
  data-testid={testid}
>
  {@render children()}
</div>

<style>
  div {
    position: absolute;
  }
</style>
