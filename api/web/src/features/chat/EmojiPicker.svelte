<script lang="ts">
  // The emoji picker. The arrow keys move the focus within the grid.
  import { logicalKey } from '../../ui/direction';
  import { EMOJI_COLUMNS, EMOJIS } from './emojis';
  import { chatText } from './en';

  let { onpick, onclose }: { onpick: (emoji: string) => void; onclose: () => void } = $props();

  let current = $state(0);
  let grid: HTMLDivElement | undefined = $state();

  const STEPS: Partial<Record<string, number>> = {
    ArrowRight: 1,
    ArrowLeft: -1,
    ArrowDown: EMOJI_COLUMNS,
    ArrowUp: -EMOJI_COLUMNS,
  };

  $effect(() => {
    focus(0);
  });

  function focus(index: number): void {
    current = index;
    grid?.querySelectorAll('button')[index]?.focus();
  }

  function onkeydown(event: KeyboardEvent): void {
    const step = STEPS[logicalKey(event)];
    if (event.key === 'Escape') onclose();
    else if (step !== undefined) focus(Math.min(EMOJIS.length - 1, Math.max(0, current + step)));
    else return;
    event.preventDefault();
  }
</script>

<div
  class="grid outlined"
  role="toolbar"
  aria-label={chatText.emojis}
  tabindex="-1"
  data-testid="emojis"
  bind:this={grid}
  {onkeydown}
>
  {#each EMOJIS as emoji, index (emoji)}
    <button type="button" tabindex={index === current ? 0 : -1} onclick={() => onpick(emoji)}>{emoji}</button>
  {/each}
</div>

<style>
  .grid {
    display: grid;
    grid-template-columns: repeat(8, 1fr);
    max-height: 13rem;
    overflow: auto;
    padding: 0.3rem;
  }

  button {
    min-width: 0;
    height: 40px;
    padding: 0;
    border: 0;
    border-radius: var(--radius-s);
    background: none;
    font-size: 1.4rem;
  }

  button:hover {
    background: var(--sunken);
  }
</style>
