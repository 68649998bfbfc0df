<script lang="ts">
  // The page with all recordings that the user may see.
  import { Agenda, type ListedRecording, type RecordingListOptions } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import Portal from '../../portal/Portal.svelte';
  import { Query } from '../../portal/query.svelte';
  import SearchField from '../../portal/SearchField.svelte';
  import Tabs from '../../portal/Tabs.svelte';
  import { ROOT } from '../../rest/link';
  import DayGroups from './DayGroups.svelte';
  import { agendaText } from './en-portal';
  import RecordingRow from './RecordingRow.svelte';

  const words = agendaText.recordings;
  const query = new Query();
  const wantsAll = query.get('scope') === 'all';
  const tabs = [
    { href: `${ROOT}recordings`, label: words.mine, isCurrent: !wantsAll },
    { href: `${ROOT}recordings?scope=all`, label: words.everyones, isCurrent: wantsAll },
  ];
  const q = $derived(query.get('q'));

  function search(agenda: Agenda, filter: RecordingListOptions): Paged<ListedRecording> {
    return new Paged((cursor) => agenda.recordings({ ...filter, cursor, compose: false }));
  }
</script>

<Portal section="recordings" title={words.title}>
  {#snippet children({ api, me })}
    {@const isAdmin = me.user_type === 'admin'}
    {@const scope = isAdmin && wantsAll ? 'all' : 'mine'}
    {@const list = search(new Agenda(api), { q, scope })}
    <PageHeader title={words.title} description={scope === 'all' ? words.descriptionOfAll : words.description} />
    {#if isAdmin}<Tabs label={words.scopes} {tabs} />{/if}
    <SearchField label={words.search} value={q} onsearch={(typed) => query.set({ q: typed })} />
    <Card>
      <PagedView {list}>
        {#snippet empty()}
          {#if q === ''}
            <Empty icon="record" title={words.empty} hint={words.emptyHint} />
          {:else}
            <Empty icon="search" title={agendaText.noMatch(q)} hint={agendaText.noMatchHint} />
          {/if}
        {/snippet}
        {#snippet children(items)}
          <DayGroups {items} timeOf={(one) => one.started_at} now={Date.now()} heading="h2">
            {#snippet children(recording)}<RecordingRow {api} {recording} />{/snippet}
          </DayGroups>
        {/snippet}
      </PagedView>
    </Card>
  {/snippet}
</Portal>
