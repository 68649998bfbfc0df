<script lang="ts">
  // The tenant's meetings that are taking place, largest first.
  import type { ListedMeeting, TenantMeetings } from '@plenary/client';

  import FirstItems from '../../portal/administration/FirstItems.svelte';
  import { meetingLink } from '../../portal/administration/links';
  import Refreshed from '../../portal/administration/Refreshed.svelte';
  import Card from '../../portal/Card.svelte';
  import Empty from '../../portal/Empty.svelte';
  import Table from '../../portal/Table.svelte';
  import { duration } from '../../text/time';
  import { allMeetingsText as words } from './en-portal';
  import MeetingStatus from './MeetingStatus.svelte';

  let { meetings }: { meetings: TenantMeetings } = $props();

  const columns = [words.meeting, words.organiser, words.runningFor, words.people];
  const LIMIT = 200;

  const size = (one: ListedMeeting): number => one.participant_count + one.audience_count;

  async function read(): Promise<{ all: ListedMeeting[]; isComplete: boolean; now: number }> {
    const statuses = ['live', 'paused'] as const;
    const pages = await Promise.all(statuses.map((status) => meetings.list({ status, limit: LIMIT })));
    // A meeting that is paused between the two requests can be in both lists.
    const all = [...new Map(pages.flatMap(({ items }) => items).map((one) => [one.id, one])).values()];
    all.sort((one, other) => size(other) - size(one));
    return { all, isComplete: pages.every(({ next }) => next === undefined), now: Date.now() };
  }
</script>

<Card title={words.live} description={words.liveHint} testid="live-meetings">
  <Refreshed {read} everyMs={5000}>
    {#snippet children({ all, isComplete, now })}
      {#if all.length === 0}
        <Empty icon="camera" title={words.noneLive} />
      {:else}
        <FirstItems items={all}>
          {#snippet children(rows)}
            <Table label={words.live} {columns} {rows} key={({ id }) => id}>
              {#snippet row(one)}
                <td>
                  <a href={meetingLink(one.id)}>{one.meeting_name}</a>
                  {#if one.status === 'paused'}<MeetingStatus status={one.status} />{/if}
                </td>
                <td>{one.creator_name ?? words.unknownOrganiser}</td>
                <td>{duration(Math.max(0, now - Date.parse(one.started_at ?? one.meeting_start_time)) / 1000)}</td>
                <td>{words.size(one.participant_count, one.audience_count)}</td>
              {/snippet}
            </Table>
          {/snippet}
        </FirstItems>
        {#if !isComplete}<p class="quiet">{words.moreLive(LIMIT)}</p>{/if}
      {/if}
    {/snippet}
  </Refreshed>
</Card>
