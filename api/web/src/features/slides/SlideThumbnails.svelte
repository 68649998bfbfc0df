<script lang="ts">
  // Small pictures of the pages that the user can turn to, and a preview of the next one.
  import { logicalKey } from '../../ui/direction';
  import type { SlideImages } from './slide-images';
  import { slideTexts } from './texts.svelte';
  import { thumbnail } from './thumbnail';

  interface Props {
    images: Pick<SlideImages, 'load'>;
    page: number;
    pages: number;
    /** In ascending order. */
    available: readonly number[];
    /** The pictures are in a row below the page, instead of beside it. */
    isRow: boolean;
    hasPreview: boolean;
    onturn: (page: number) => void;
  }

  let { images, page, pages, available, isRow, hasPreview, onturn }: Props = $props();

  const [THUMBNAIL_PX, PREVIEW_PX] = [240, 480];

  const words = $derived(slideTexts.slides);
  const next = $derived(available.find((one) => one > page));
  const buttons: Partial<Record<number, HTMLButtonElement>> = $state({});

  /** These keys only move the focus, so that a jump doesn't show the pages in between. */
  function onkeydown(event: KeyboardEvent, place: number): void {
    const row = hasPreview ? 2 : 1;
    const steps = { ArrowLeft: -1, ArrowRight: 1, ArrowUp: -row, ArrowDown: row, Home: -pages, End: pages };
    const step = (steps as Partial<Record<string, number>>)[logicalKey(event)];
    if (step === undefined) return;
    event.preventDefault();
    buttons[available[Math.min(available.length - 1, Math.max(0, place + step))] ?? page]?.focus();
  }

  $effect(() => buttons[page]?.scrollIntoView({ block: 'nearest', inline: 'nearest' }));
</script>

<div class="strip" class:row={isRow} class:wide={hasPreview} data-testid="thumbnails">
  {#if hasPreview}
    <figure data-testid="next-slide" data-page={next}>
      <figcaption class="quiet">{next === undefined ? words.isLast : words.next}</figcaption>
      {#key next}
        <canvas {@attach next !== undefined && thumbnail(images, next, PREVIEW_PX)}></canvas>
      {/key}
    </figure>
  {/if}
  <ol class="bare-list" aria-label={words.thumbnails}>
    {#each available as one, place (one)}
      <li>
        <button
          type="button"
          class="inset-focus"
          tabindex={one === page ? 0 : -1}
          aria-label={words.position(one, pages)}
          aria-current={one === page}
          data-testid="thumbnail-{one}"
          bind:this={buttons[one]}
          onclick={() => onturn(one)}
          onkeydown={(event) => onkeydown(event, place)}
        >
          <canvas {@attach thumbnail(images, one, THUMBNAIL_PX)}></canvas>
          <span class="over-video">{one}</span>
        </button>
      </li>
    {/each}
  </ol>
</div>

<style>
  .strip {
    display: flex;
    flex: none;
    flex-direction: column;
    width: 7.5rem;
  }

  .wide {
    width: 15.5rem;
  }

  .row {
    width: auto;
  }

  figure {
    margin: 0;
    padding: 0.4rem 0.5rem 0.5rem;
    border-bottom: 1px solid var(--line);
  }

  figcaption {
    padding-bottom: 0.3rem;
    font-size: 0.82rem;
  }

  ol {
    display: grid;
    gap: 0.2rem;
    padding: 0.3rem;
    overflow: auto;
  }

  .wide ol {
    grid-template-columns: 1fr 1fr;
  }

  .row ol {
    grid-auto-columns: 6rem;
    grid-auto-flow: column;
  }

  button {
    position: relative;
    display: block;
    width: 100%;
    padding: 1px;
    border: 2px solid transparent;
    border-radius: 6px;
    background: none;
  }

  button:hover {
    border-color: var(--quiet);
  }

  button[aria-current='true'] {
    border-color: var(--accent);
  }

  canvas {
    display: block;
    width: 100%;
    aspect-ratio: 16 / 10;
    border-radius: 3px;
    background: var(--sunken);
    object-fit: contain;
  }

  span {
    position: absolute;
    inset-inline-start: 3px;
    bottom: 3px;
    padding: 0 0.3rem;
    border-radius: 4px;
    font-size: 0.72rem;
  }
</style>
