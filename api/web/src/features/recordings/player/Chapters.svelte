<script lang="ts">
  // The chapters: speakers, screen shares, whiteboards and gaps. A click plays from that point.
  import Icon from '../../../ui/Icon.svelte';
  import { recordingsText } from '../en-portal';
  import type { Chapter } from './media';
  import { timecode } from './timecode';
  import { titleOfChapter } from './titles';

  interface Props {
    chapters: readonly Chapter[];
    /** The playback position. */
    position: number;
    onselect: (position: number) => void;
  }

  let { chapters, position, onselect }: Props = $props();

  const words = recordingsText.chapters;
</script>

{#if chapters.length === 0}<p>{words.none}</p>{/if}
<ol data-testid="chapters">
  {#each chapters as chapter (chapter.key)}
    <li>
      <button
        type="button"
        class="flex-row inset-focus"
        class:gap={chapter.kind === 'gap'}
        aria-current={position >= chapter.start_ms && position < chapter.end_ms ? 'true' : undefined}
        data-testid="chapter"
        onclick={() => onselect(chapter.start_ms)}
      >
        <time class="small-print">{timecode(chapter.start_ms)}</time>
        <span class="wrap-text">{titleOfChapter(chapter)}</span>
        {#if chapter.kind === 'screen' || chapter.kind === 'whiteboard'}<Icon name={chapter.kind} size={18} />{/if}
      </button>
    </li>
  {/each}
</ol>

<style>
  ol {
    margin: 0;
    padding: 0.5rem 0;
    overflow: auto;
    list-style: none;
  }

  button {
    gap: 0.7rem;
    width: 100%;
    min-height: 40px;
    padding: 0.2rem 1rem;
    border: 0;
    background: none;
    text-align: start;
  }

  button:hover {
    background: var(--sunken);
  }

  [aria-current] {
    font-weight: 600;
  }

  time {
    min-width: 3.2rem;
    font-variant-numeric: tabular-nums;
  }

  .gap,
  p {
    color: var(--quiet);
  }

  p {
    padding: 2rem 1rem;
    text-align: center;
  }
</style>
