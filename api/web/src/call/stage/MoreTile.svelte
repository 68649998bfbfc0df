<script lang="ts">
  // Counts the people who don't fit on the first page, and opens their list.
  import { text } from '../../text';
  import type { Rect } from '../../ui/rect';

  let { count, rect, onclick }: { count: number; rect: Rect; onclick: () => void } = $props();
</script>

<button
  type="button"
  class="borderless inset-focus"
  data-testid="more-people"
  style:inset-inline-start="{rect.left}px"
  style:top="{rect.top}px"
  style:width="{rect.width}px"
  style:height="{rect.height}px"
  {onclick}
>
  {text.tiles.more(count)}
</button>

<style>
  button {
    position: absolute;
    z-index: 2;
    border-radius: var(--radius-m);
    background: var(--tile);
    font-weight: 600;
  }

  button:hover {
    background: var(--line);
  }
</style>
