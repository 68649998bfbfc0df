<script lang="ts">
  // The whiteboards of an occurrence, as pictures.
  import type { Period, Recap, WhiteboardInfo } from '@plenary/client';

  import Picture from '../../features/files/Picture.svelte';
  import { converted } from '../../features/whiteboards/whiteboard-file';
  import Card from '../../portal/Card.svelte';
  import DownloadButton from '../../portal/DownloadButton.svelte';
  import type { Save } from '../../portal/downloads';
  import Empty from '../../portal/Empty.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import { recapText } from './en-portal';

  let { recap, occurrence, isLatest, save }: { recap: Recap; occurrence: Period; isLatest: boolean; save: Save } =
    $props();

  /** The server paints each picture on request, so only a few are shown at first. */
  const PAGE = 4;

  const words = recapText.whiteboards;
  const list = new Paged(async (cursor = '0') => {
    const [all, end] = [await recap.whiteboards(occurrence), Number(cursor) + PAGE];
    return { items: all.slice(Number(cursor), end), next: end < all.length ? String(end) : undefined };
  });

  const download = ({ id, name }: WhiteboardInfo, format: 'png' | 'svg' | 'excalidraw'): Promise<void> =>
    save(`${name}.${format}`, async () =>
      format === 'png'
        ? converted(await recap.exportWhiteboard(id, 'excalidraw'), format)
        : recap.exportWhiteboard(id, format),
    );
</script>

{#if !isLatest}<p class="quiet">{words.current}</p>{/if}
<PagedView {list}>
  {#snippet empty()}<Empty icon="whiteboard" title={recapText.gone} />{/snippet}
  {#snippet children(whiteboards)}
    {#each whiteboards as whiteboard (whiteboard.id)}
      <Card title={whiteboard.name} testid="recap-whiteboard">
        {#snippet actions()}
          {#each ['png', 'svg', 'excalidraw'] as const as format (format)}
            <DownloadButton
              label={words[format]}
              testid="download-{format}"
              save={() => download(whiteboard, format)}
            />
          {/each}
        {/snippet}
        <Loaded promise={recap.exportWhiteboard(whiteboard.id, 'svg')}>
          {#snippet children(file)}<div class="framed centred"><Picture {file} alt={whiteboard.name} /></div>{/snippet}
        </Loaded>
      </Card>
    {/each}
  {/snippet}
</PagedView>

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
