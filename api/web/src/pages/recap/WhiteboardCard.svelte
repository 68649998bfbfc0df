<script lang="ts">
  // A whiteboard as a picture. Of a deck, it shows one page at a time, with the drawings on it.
  import type { Recap, SlideInfo, Slides, WhiteboardInfo } from '@plenary/client';

  import Picture from '../../features/files/Picture.svelte';
  import PdfButton from '../../features/slides/PdfButton.svelte';
  import SlidePager from '../../features/slides/SlidePager.svelte';
  import SlideText from '../../features/slides/SlideText.svelte';
  import { converted } from '../../features/whiteboards/whiteboard-file';
  import Card from '../../portal/Card.svelte';
  import DownloadButton from '../../portal/DownloadButton.svelte';
  import type { Save } from '../../portal/downloads';
  import Loaded from '../../portal/Loaded.svelte';
  import { recapText } from './en-portal';

  /** `slides` has the pages of a deck that the user may read. */
  let {
    recap,
    decks,
    whiteboard,
    slides,
    save,
  }: { recap: Recap; decks: Slides; whiteboard: WhiteboardInfo; slides: readonly SlideInfo[]; save: Save } = $props();

  const words = recapText.whiteboards;
  const { id, name } = $derived(whiteboard);
  const pages = $derived(whiteboard.slides?.pages ?? 0);
  let chosen = $state(0);
  const slide = $derived(slides.find(({ page }) => page === chosen) ?? slides[0]);

  const exported = (format: 'svg' | 'excalidraw'): Promise<Blob> => recap.exportWhiteboard(id, format, slide?.page);

  const download = (format: 'png' | 'svg' | 'excalidraw'): Promise<void> =>
    save(`${slide ? `${name} ${String(slide.page)}` : name}.${format}`, async () =>
      format === 'png' ? converted(await exported('excalidraw'), format) : exported(format),
    );
</script>

<Card title={name} testid="recap-whiteboard">
  {#snippet actions()}
    {#if slide}<PdfButton slides={decks} deck={whiteboard} hasAll={slides.length === pages} />{/if}
    {#each ['png', 'svg', 'excalidraw'] as const as format (format)}
      <DownloadButton label={words[format]} testid="download-{format}" save={() => download(format)} />
    {/each}
  {/snippet}
  {#if slide}
    <SlidePager page={slide.page} {pages} available={slides.map(({ page }) => page)} onturn={(to) => (chosen = to)} />
    <SlideText {slide} {pages} />
  {/if}
  <Loaded promise={exported('svg')}>
    {#snippet children(file)}<div class="framed centred"><Picture {file} alt={name} /></div>{/snippet}
  </Loaded>
</Card>

<style>
  /* The pictures have a white background in both colour schemes. */
  div {
    min-height: 10rem;
    overflow: hidden;
    background: #fff;
  }

  div :global(img) {
    max-height: 70dvh;
  }
</style>
