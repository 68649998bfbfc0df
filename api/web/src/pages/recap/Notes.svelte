<script lang="ts">
  // The shared notes of an occurrence: those of the main room, and those of each breakout room.
  import type { Period, Recap } from '@plenary/client';

  import NotesText from '../../features/notes/NotesText.svelte';
  import Card from '../../portal/Card.svelte';
  import DownloadButton from '../../portal/DownloadButton.svelte';
  import type { Save } from '../../portal/downloads';
  import Empty from '../../portal/Empty.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import { recapText as words } from './en-portal';

  let { recap, occurrence, save }: { recap: Recap; occurrence: Period; save: Save } = $props();

  /** The server renders each text on request, so only a few are shown at first. */
  const PAGE = 6;

  const list = new Paged(async (cursor = '0') => {
    const all = await recap.notes(occurrence);
    all.sort((one, other) => Number(one.room !== undefined) - Number(other.room !== undefined));
    const end = Number(cursor) + PAGE;
    return { items: all.slice(Number(cursor), end), next: end < all.length ? String(end) : undefined };
  });
</script>

<PagedView {list}>
  {#snippet empty()}<Empty icon="notes" title={words.gone} />{/snippet}
  {#snippet children(all)}
    {#each all as { id, room_name: room } (id)}
      <Card title={room ?? words.tabs.notes} testid="recap-notes">
        {#snippet actions()}
          <DownloadButton
            label={words.downloadMarkdown}
            testid="notes-download"
            save={() => save(room === undefined ? 'notes.md' : `notes ${room}.md`, () => recap.exportNotes(id))}
          />
        {/snippet}
        <Loaded promise={recap.readNotes(id)}>
          {#snippet children({ lines })}<NotesText {lines} />{/snippet}
        </Loaded>
      </Card>
    {/each}
  {/snippet}
</PagedView>
