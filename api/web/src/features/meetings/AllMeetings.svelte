<script lang="ts">
  // The administration's list of the tenant's meetings, or one of them.
  import { type ListedMeeting, type Page, TenantMeetings } from '@plenary/client';

  import { meetingLink } from '../../portal/administration/links';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { Query } from '../../portal/query.svelte';
  import SearchField from '../../portal/SearchField.svelte';
  import type { Session } from '../../portal/session';
  import { dateTime } from '../../text/time';
  import { allMeetingsText as words } from './en-portal';
  import LiveMeetings from './LiveMeetings.svelte';
  import { meetingIdOf } from './meeting-id';
  import MeetingOverview from './MeetingOverview.svelte';
  import MeetingStatus from './MeetingStatus.svelte';

  let { session }: { session: Session } = $props();

  const STATUSES = ['live', 'paused', 'scheduled', 'ended'] as const;
  const query = new Query();
  const meeting = query.get('meeting');
  const meetings = $derived(new TenantMeetings(session.api));
  const text = $derived(query.get('q'));
  const status = $derived(query.oneOf('status', STATUSES));
  const list = $derived(new Paged(search(text.trim(), status)));

  function search(q: string, only: typeof status): (cursor: string | undefined) => Promise<Page<ListedMeeting>> {
    return async (cursor) => {
      const id = await meetingIdOf(session.api, q);
      return meetings.list({ ...(id === undefined ? { q } : { meeting_id: id }), status: only, cursor, limit: 25 });
    };
  }

  const columns = [words.meeting, words.organiser, words.start, words.status];
</script>

{#if meeting !== ''}
  <MeetingOverview api={session.api} {meeting} />
{:else}
  <PageHeader title={words.title} description={words.intro} />
  <LiveMeetings {meetings} />
  <Card title={words.all}>
    <div class="form-row">
      <SearchField hasCaption label={words.search} value={text} onsearch={(q) => query.set({ q })} />
      <label class="field">
        <span>{words.status}</span>
        <select value={status ?? ''} onchange={({ currentTarget }) => query.set({ status: currentTarget.value })}>
          <option value="">{words.anyStatus}</option>
          {#each STATUSES as one (one)}<option value={one}>{words.statuses[one]}</option>{/each}
        </select>
      </label>
    </div>
    <PagedTable {list} label={words.all} {columns} testid="all-meetings">
      {#snippet empty()}
        {#if text === '' && status === undefined}
          <Empty icon="calendar" title={words.none} hint={words.noneHint} />
        {:else}
          <Empty icon="search" title={words.noMatch} hint={words.noMatchHint} />
        {/if}
      {/snippet}
      {#snippet row(one)}
        {@const start = dateTime(one.started_at ?? one.meeting_start_time)}
        <td><a href={meetingLink(one.id)}>{one.meeting_name}</a></td>
        <td>{one.creator_name ?? words.unknownOrganiser}</td>
        <td>{one.status === 'scheduled' && one.started_at !== null ? words.lastHeld(start) : start}</td>
        <td><MeetingStatus status={one.status} /></td>
      {/snippet}
    </PagedTable>
  </Card>
{/if}
