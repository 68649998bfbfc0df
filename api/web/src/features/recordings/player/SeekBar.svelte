<script lang="ts">
  // The seek bar of a recording. Speakers are marked above it, and what was presented below it. Gaps and cuts are
  // hatched.
  import { colourOf } from '../../../ui/avatars';
  import { recordingsText } from '../en-portal';
  import type { Chapter } from './chapters';
  import type { Playback } from './playback.svelte';
  import { titleOfChapter } from './titles';

  let { playback, chapters }: { playback: Playback; chapters: readonly Chapter[] } = $props();

  const words = recordingsText.player;
  const DIRECTIONS: Partial<Record<string, number>> = { ArrowLeft: -1, ArrowDown: -1, ArrowRight: 1, ArrowUp: 1 };
  /** How far the arrow keys move, without and with Shift. */
  const [JUMP_MS, NUDGE_MS] = [5000, 100];

  const { start_ms: start, end_ms: end } = $derived(playback.recording);
  const share = (ms: number): string => `${String((100 * ms) / Math.max(1, end - start))}%`;
  const gaps = $derived(chapters.filter(({ kind }) => kind === 'gap' || kind === 'cut'));

  function onkeydown(event: KeyboardEvent): void {
    const direction = DIRECTIONS[event.key];
    if (direction === undefined || event.altKey || event.metaKey) return;
    event.preventDefault();
    playback.seek(playback.position + direction * (event.shiftKey ? NUDGE_MS : JUMP_MS));
  }
</script>

{#snippet marks(kinds: Chapter['kind'][])}
  <div class="marks keeps-colours">
    {#each chapters.filter((chapter) => kinds.includes(chapter.kind)) as chapter (chapter.key)}
      <span
        title={titleOfChapter(chapter)}
        style:left={share(chapter.start_ms - start)}
        style:width={share(chapter.end_ms - chapter.start_ms)}
        style:background={colourOf(chapter.name ?? '')?.background}
      ></span>
    {/each}
  </div>
{/snippet}

<div class="bar">
  {@render marks(['speaker'])}
  <input
    type="range"
    min={start}
    max={end}
    step="any"
    value={playback.position}
    aria-label={words.position}
    aria-valuetext={words.positionOf(playback.timeOf(playback.position), playback.timeOf(end))}
    data-testid="position"
    {onkeydown}
    oninput={({ currentTarget }) => playback.seek(Number(currentTarget.value))}
  />
  {@render marks(['screen', 'whiteboard', 'slide'])}
  {#each gaps as gap (gap.key)}
    <span
      class="gap keeps-colours"
      class:cut={gap.kind === 'cut'}
      data-testid={gap.kind}
      style:left={share(gap.start_ms - start)}
      style:width={share(gap.end_ms - gap.start_ms)}
    ></span>
  {/each}
</div>

<style>
  .bar {
    position: relative;
    flex: 1 0 100%;
    margin: 0.5rem 0 0.1rem;
  }

  input {
    display: block;
    width: 100%;
    height: 20px;
    margin: 0;
    accent-color: #86a7ff;
    cursor: pointer;
  }

  .marks {
    position: relative;
    height: 4px;
    overflow: hidden;
    border-radius: 2px;
  }

  .marks span {
    position: absolute;
    top: 0;
    bottom: 0;
    min-width: 2px;
    border-inline-end: 1px solid #161a21;
  }

  .gap {
    position: absolute;
    top: 0;
    bottom: 0;
    min-width: 3px;
    background: repeating-linear-gradient(135deg, #161a21 0 4px, #4a5364 4px 7px);
    opacity: 0.85;
    pointer-events: none;
  }

  .cut {
    background: repeating-linear-gradient(45deg, transparent 0 4px, #ff8a80 4px 6px);
  }
</style>
