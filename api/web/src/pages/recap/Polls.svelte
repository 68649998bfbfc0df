<script lang="ts">
  // The polls of an occurrence, with the results that the reader may see.
  import type { Period, Recap } from '@plenary/client';

  import { pollsText } from '../../features/polls/en';
  import PollResults from '../../features/polls/PollResults.svelte';
  import Card from '../../portal/Card.svelte';
  import DownloadButton from '../../portal/DownloadButton.svelte';
  import type { Save } from '../../portal/downloads';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import { recapText as words } from './en-portal';

  let { recap, occurrence, isHost, save }: { recap: Recap; occurrence: Period; isHost: boolean; save: Save } = $props();

  const list = new Paged((cursor) => recap.polls(occurrence, { cursor, limit: 30 }));

  const download = (name: string, rows: 'options' | 'votes'): Promise<void> =>
    save(name, (options) => recap.exportPolls(occurrence, { ...options, rows }));
</script>

<Card title={words.tabs.polls} testid="recap-polls">
  {#snippet actions()}
    {#if isHost}
      <DownloadButton
        label={pollsText.download}
        testid="download-polls"
        save={() => download('polls.csv', 'options')}
      />
      <DownloadButton
        label={pollsText.downloadVotes}
        testid="download-votes"
        save={() => download('votes.csv', 'votes')}
      />
    {/if}
  {/snippet}
  <PagedView {list}>
    {#snippet empty()}<Empty icon="poll" title={words.gone} />{/snippet}
    {#snippet children(polls)}
      <div class="loose-stack">
        {#each polls as poll (poll.id)}
          <article class="outlined stack" data-testid="poll">
            <h3>
              {poll.question}
              {#if poll.anonymous}<span class="badge">{pollsText.anonymous}</span>{/if}
            </h3>
            {#if poll.results === undefined}
              <ul>
                {#each poll.options as option, index (index)}<li>{option.text}</li>{/each}
              </ul>
              <p class="quiet">{words.polls.notShared}</p>
            {:else}
              <PollResults {poll} />
            {/if}
          </article>
        {/each}
      </div>
    {/snippet}
  </PagedView>
</Card>

<style>
  div {
    grid-template-columns: repeat(auto-fill, minmax(min(22rem, 100%), 1fr));
  }

  article {
    gap: 0.6rem;
    padding: 0.9rem;
    overflow-wrap: anywhere;
  }

  h3,
  ul {
    margin: 0;
    font-size: 1rem;
  }
</style>
