<script lang="ts">
  // The questions of an occurrence with their answers, most votes first.
  import type { Period, Recap } from '@plenary/client';

  import QuestionCard from '../../features/questions/QuestionCard.svelte';
  import Card from '../../portal/Card.svelte';
  import DownloadButton from '../../portal/DownloadButton.svelte';
  import type { Save } from '../../portal/downloads';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import { portalText } from '../../text/portal';
  import { recapText as words } from './en-portal';

  let { recap, occurrence, isHost, save }: { recap: Recap; occurrence: Period; isHost: boolean; save: Save } = $props();

  const list = new Paged((cursor) => recap.questions(occurrence, { cursor, limit: 50 }));

  const download = (): Promise<void> => save('questions.csv', (options) => recap.exportQuestions(occurrence, options));
</script>

<Card title={words.tabs.questions} testid="recap-questions">
  {#snippet actions()}
    {#if isHost}<DownloadButton
        label={portalText.portal.downloadCsv}
        testid="download-questions"
        save={download}
      />{/if}
  {/snippet}
  <PagedView {list}>
    {#snippet empty()}<Empty icon="chat" title={words.gone} />{/snippet}
    {#snippet children(questions)}
      {#each questions as question (question.id)}<QuestionCard {question} />{/each}
    {/snippet}
  </PagedView>
</Card>
