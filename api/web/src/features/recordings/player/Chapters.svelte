<script lang="ts">
  // The chapters: slides, speakers, screen shares, whiteboards, gaps and cuts. A click plays from that point.
  import Icon from '../../../ui/Icon.svelte';
  import { recordingsText } from '../en-portal';
  import { whenSeen } from '../when-seen';
  import type { Chapter } from './chapters';
  import { isIn } from './media';
  import type { Playback } from './playback.svelte';
  import { titleOfChapter } from './titles';

  interface Props {
    playback: Playback;
    chapters: readonly Chapter[];
    onselect: (position: number) => void;
  }

  let { playback, chapters, onselect }: Props = $props();

  const words = recordingsText.chapters;
</script>

{#if chapters.length === 0}<p>{words.none}</p>{/if}
<ol data-testid="chapters">
  {#each chapters as chapter (chapter.key)}
    {@const { kind, picture } = chapter}
    <li>
      <button
        type="button"
        class="flex-row inset-focus"
        class:gap={kind === 'gap' || kind === 'cut'}
        aria-current={isIn(playback.position, chapter) ? 'true' : undefined}
        data-testid="chapter"
        data-kind={kind}
        onclick={() => onselect(chapter.start_ms)}
      >
        <time class="small-print">{playback.timeOf(chapter.start_ms)}</time>
        {#if picture}
          {@const url = playback.slides.of(picture)}
          <span class="picture" {@attach url === undefined && whenSeen(() => playback.slides.load(picture))}>
            {#if url !== undefined}<img src={url} alt="" loading="lazy" />{/if}
          </span>
        {/if}
        <span class="wrap-text"><bdi>{titleOfChapter(chapter)}</bdi></span>
        {#if kind === 'screen' || kind === 'whiteboard'}<Icon name={kind} size={18} />{/if}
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

  .picture,
  img {
    flex: none;
    width: 5rem;
    height: 2.8125rem;
    border-radius: 4px;
    background: var(--sunken);
    object-fit: contain;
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
