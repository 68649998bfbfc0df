<script lang="ts">
  // The seek bar of a recording. Speakers are marked above it, screen shares and whiteboards below it; gaps are
  // hatched.
  import { colourOf } from '../../../ui/avatars';
  import { recordingsText } from '../en-portal';
  import type { Chapter } from './media';
  import type { Playback } from './playback.svelte';
  import { timecode } from './timecode';
  import { titleOfChapter } from './titles';

  let { playback, chapters }: { playback: Playback; chapters: readonly Chapter[] } = $props();

  const words = recordingsText.player;
  const end = $derived(playback.recording.end_ms);
  const share = (ms: number): string => `${String((100 * ms) / Math.max(1, end))}%`;
  const gaps = $derived(chapters.filter(({ kind }) => kind === 'gap'));
</script>

{#snippet marks(kinds: Chapter['kind'][])}
  <div class="marks keeps-colours">
    {#each chapters.filter((chapter) => kinds.includes(chapter.kind)) as chapter (chapter.key)}
      <span
        title={titleOfChapter(chapter)}
        style:left={share(chapter.start_ms)}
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
    min="0"
    max={end}
    step="100"
    value={playback.position}
    aria-label={words.position}
    aria-valuetext={words.positionOf(timecode(playback.position), timecode(end))}
    data-testid="position"
    oninput={({ currentTarget }) => playback.seek(Number(currentTarget.value))}
  />
  {@render marks(['screen', 'whiteboard'])}
  {#each gaps as gap (gap.key)}
    <span
      class="gap keeps-colours"
      title={words.gaps[gap.missing ?? 'none']}
      data-testid="gap"
      style:left={share(gap.start_ms)}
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
</style>
