<script lang="ts">
  // The page with all past meetings.
  import { Agenda, type PastOccurrence, type PastOptions } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import Portal from '../../portal/Portal.svelte';
  import { Query } from '../../portal/query.svelte';
  import SearchField from '../../portal/SearchField.svelte';
  import DayGroups from './DayGroups.svelte';
  import { agendaText as words } from './en-portal';
  import { withoutOthersPreparations } from './past-page';
  import PastRow from './PastRow.svelte';

  const query = new Query();
  const q = $derived(query.get('q'));

  function search(agenda: Agenda, filter: PastOptions): Paged<PastOccurrence> {
    return new Paged((cursor) => agenda.past({ ...filter, cursor }).then(withoutOthersPreparations));
  }
</script>

<Portal section="past" title={words.past.title}>
  {#snippet children({ api })}
    {@const list = search(new Agenda(api), { q })}
    <PageHeader title={words.past.title} description={words.past.description} />
    <SearchField label={words.past.search} value={q} onsearch={(typed) => query.set({ q: typed })} />
    <Card>
      <PagedView {list}>
        {#snippet empty()}
          {#if q === ''}
            <Empty icon="clock" title={words.past.empty} hint={words.past.emptyHint} />
          {:else}
            <Empty icon="search" title={words.noMatch(q)} hint={words.noMatchHint} />
          {/if}
        {/snippet}
        {#snippet children(items)}
          <DayGroups {items} timeOf={(one) => one.started_at} now={Date.now()} heading="h2">
            {#snippet children(occurrence)}<PastRow {occurrence} />{/snippet}
          </DayGroups>
        {/snippet}
      </PagedView>
    </Card>
  {/snippet}
</Portal>
