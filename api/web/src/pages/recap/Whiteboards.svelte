<script lang="ts">
  // The whiteboards and slides of an occurrence.
  import type { Period, Recap, Slides } from '@plenary/client';

  import type { Save } from '../../portal/downloads';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import { recapText } from './en-portal';
  import WhiteboardCard from './WhiteboardCard.svelte';

  interface Props {
    recap: Recap;
    slides: Slides;
    occurrence: Period;
    isLatest: boolean;
    save: Save;
  }

  let { recap, slides, occurrence, isLatest, save }: Props = $props();

  /** The server paints each picture on request, so only a few are shown at first. */
  const PAGE = 4;

  const list = new Paged(async (cursor = '0') => {
    const all = (await recap.whiteboards(occurrence)).filter((one) => one.slides?.ready !== 0);
    const end = Number(cursor) + PAGE;
    const items = all
      .slice(Number(cursor), end)
      .map(async (one) => ({ ...one, readable: one.slides ? await slides.pages(one.id) : [] }));
    return { items: await Promise.all(items), next: end < all.length ? String(end) : undefined };
  });
</script>

{#if !isLatest}<p class="quiet">{recapText.whiteboards.current}</p>{/if}
<PagedView {list}>
  {#snippet empty()}<Empty icon="whiteboard" title={recapText.gone} />{/snippet}
  {#snippet children(whiteboards)}
    {#each whiteboards as whiteboard (whiteboard.id)}
      <WhiteboardCard {recap} decks={slides} {whiteboard} slides={whiteboard.readable} {save} />
    {/each}
  {/snippet}
</PagedView>
