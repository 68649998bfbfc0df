<script lang="ts">
  // The slides of a meeting on its details page, where a host prepares them.
  import { Slides, type Api, type WhiteboardInfo } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import { whiteboardsText } from '../whiteboards/en';
  import { importPdf, imports } from './import.svelte';
  import PdfButton from './PdfButton.svelte';
  import SlideList from './SlideList.svelte';

  let { api, meeting }: { api: Api; meeting: string } = $props();

  const words = whiteboardsText.actions;
  const requests = new Requests();
  /** Derived, so that the list is not loaded again with each change of the meeting. */
  const id = $derived(meeting);
  let decks = $state.raw<readonly WhiteboardInfo[]>([]);

  async function load(): Promise<void> {
    const { whiteboards } = await api.inMeeting(id, 'GET', 'whiteboards');
    decks = whiteboards.filter(({ slides }) => slides !== undefined);
  }

  const refresh = (): void => void requests.run(load());

  async function add(file: File): Promise<void> {
    await importPdf(id, file, { slides: Slides.of(api, id), decks, onFirstPage: refresh });
    refresh();
  }

  async function remove(deck: string): Promise<void> {
    await api.inMeeting(id, 'DELETE', `whiteboards/${deck}`);
    await load();
  }

  $effect(refresh);
</script>

<Card title={whiteboardsText.slides} testid="slides-card">
  <SlideList {decks} latest={imports.get(id)} onfile={(file) => void add(file)}>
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
