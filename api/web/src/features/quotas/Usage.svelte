<script lang="ts">
  // The page where administrators see what the tenant, its users and its meetings store, and how close their quotas are.
  import { Usage } from '@plenary/client';

  import { meetingLink } from '../../portal/administration/links';
  import Meter from '../../portal/administration/Meter.svelte';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import { Paged } from '../../portal/paged.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import type { Session } from '../../portal/session';
  import MeetingStatus from '../meetings/MeetingStatus.svelte';
  import { usageText as words } from './en-portal';

  let { session }: { session: Session } = $props();

  const limit = 10;
  const usage = $derived(new Usage(session.api));
  const users = $derived(new Paged((cursor) => usage.ofUsers({ cursor, limit })));
  const meetings = $derived(new Paged((cursor) => usage.ofMeetings({ cursor, limit })));
</script>

{#snippet count({ meetings: value, max_meetings: max }: { meetings: number; max_meetings: number | null })}
  <Meter label={words.meetings} text={words.countOf(value, max)} {value} {max} />
{/snippet}

{#snippet size({ bytes: value, max_bytes: max }: { bytes: number; max_bytes: number | null })}
  <Meter label={words.content} text={words.sizeOf(value, max)} {value} {max} />
{/snippet}

{#snippet empty()}<Empty icon="file" title={words.none} />{/snippet}

<PageHeader title={words.title} description={words.intro} />
<Card title={words.organisation} testid="tenant-usage">
  <Loaded promise={usage.ofTenant()}>
    {#snippet children(tenant)}
      <dl>
        <div>
          <dt>{words.meetings}</dt>
          <dd>{@render count(tenant)}</dd>
          <dd class="quiet">{words.meetingsHint}</dd>
        </div>
        <div>
          <dt>{words.content}</dt>
          <dd>{@render size(tenant)}</dd>
          <dd class="quiet">{words.contentHint}</dd>
        </div>
        <div>
          <dt>{words.files}</dt>
          <dd>{words.sizeOf(tenant.file_bytes, null)}</dd>
          <dd class="quiet">{words.filesHint}</dd>
        </div>
      </dl>
    {/snippet}
  </Loaded>
  <p class="quiet">{words.raising}</p>
</Card>
<Card title={words.users} description={words.usersHint}>
  <PagedTable
    list={users}
    {empty}
    label={words.users}
    columns={[words.user, words.meetings, words.content, words.filesColumn]}
  >
    {#snippet row(user)}
      <td>{user.name ?? user.user_id}</td>
      <td>{@render count(user)}</td>
      <td>{@render size(user)}</td>
      <td>{words.sizeOf(user.file_bytes, null)}</td>
    {/snippet}
  </PagedTable>
</Card>
<Card title={words.largest} description={words.largestHint}>
  <PagedTable
    list={meetings}
    {empty}
    label={words.largest}
    columns={[words.meeting, words.status, words.content, words.filesColumn]}
  >
    {#snippet row(meeting)}
      <td><a href={meetingLink(meeting.meeting_id)}>{meeting.meeting_name}</a></td>
      <td><MeetingStatus status={meeting.status} /></td>
      <td>{@render size(meeting)}</td>
      <td>{words.sizeOf(meeting.file_bytes, null)}</td>
    {/snippet}
  </PagedTable>
</Card>

<style>
  dl {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(13rem, 100%), 1fr));
    gap: 1rem 2rem;
    margin: 0;
  }

  dd {
    margin: 0;
  }

  dd:not(.quiet) {
    font-size: 1.2rem;
    font-weight: 650;
  }

  .quiet {
    font-size: 0.9rem;
  }
</style>
