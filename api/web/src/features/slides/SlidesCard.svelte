<script lang="ts">
  // The slides of a meeting on its details page, where a host prepares them.
  import { Slides, type Api, type WhiteboardInfo } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { whiteboardsText } from '../whiteboards/en';
  import { importSlides, imports } from './import.svelte';
  import PdfButton from './PdfButton.svelte';
  import SlideList from './SlideList.svelte';

  interface Props {
    api: Api;
    meeting: string;
    decks: readonly WhiteboardInfo[];
    /** The start of the occurrence that new slides are for. */
    date?: string;
    onchange: () => void;
  }

  let { api, meeting: id, decks, date, onchange }: Props = $props();

  const words = whiteboardsText.actions;
  const requests = new Requests();
  /** Each date shows the progress of its own import. */
  const key = $derived(date === undefined ? id : `${id} ${date}`);

  async function add(files: File[]): Promise<void> {
    // An import outlives a dialog, and can't read its props afterwards.
    const [slides, plannedFor, refresh] = [Slides.of(api, id), date, onchange];
    await importSlides(key, files, { slides, decks, plannedFor, onFirstPage: refresh });
    refresh();
  }

  async function remove(deck: string): Promise<void> {
    await api.inMeeting(id, 'DELETE', `whiteboards/${deck}`);
    onchange();
  }
</script>

<Card title={whiteboardsText.slides} testid="slides-card">
  <SlideList {decks} latest={imports.get(key)} onfile={(files) => void add(files)}>
    {#snippet actions(deck, ready)}
      {#if ready > 0}<PdfButton slides={Slides.of(api, id)} {deck} hasAll />{/if}
      <ConfirmButton
        label={words.delete}
        question={words.deleteQuestion(deck.name)}
        confirm={words.delete}
        testid="delete-deck"
        confirmtestid="delete-deck-now"
        onconfirm={() => void requests.run(remove(deck.id))}
      />
    {/snippet}
  </SlideList>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</Card>
