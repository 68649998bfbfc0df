<script lang="ts">
  // The totals, charts and most active organisers of a range of days.
  import type { Trends } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Chart from '../../portal/Chart.svelte';
  import Empty from '../../portal/Empty.svelte';
  import Stats from '../../portal/Stats.svelte';
  import Table from '../../portal/Table.svelte';
  import { duration, formatted } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import { allMeetingsText } from '../meetings/en-portal';
  import { trendsText as words } from './en-portal';

  type TableName = 'periods' | 'organisers';

  let { trends, ondownload }: { trends: Trends; ondownload: (table: TableName) => void } = $props();

  const { totals, periods, organisers, interval } = $derived(trends);

  const style = $derived<Intl.DateTimeFormatOptions>({
    // A date without a time is parsed as midnight in UTC.
    timeZone: 'UTC',
    month: 'short',
    ...(interval !== 'month' && { day: 'numeric' }),
    ...((interval === 'month' || Date.parse(trends.to) - Date.parse(trends.from) > 360 * 86_400_000) && {
      year: 'numeric',
    }),
  });
  const labels = $derived(periods.map(({ date }) => formatted(date, style)));
  const hours = (minutes: number): number => Math.round(minutes / 6) / 10;
  const charts = $derived([
    { name: words.meetings, values: periods.map((one) => one.meetings) },
    { name: words.participants, values: periods.map((one) => one.participants) },
    { name: words.meetingHours, values: periods.map((one) => hours(one.meeting_minutes)) },
    { name: words.recordedHours, values: periods.map((one) => hours(one.recording_minutes)) },
  ]);
  const total = (minutes: number): string => (minutes < 60 ? words.minutes(minutes) : words.hours(hours(minutes)));
</script>

{#snippet download(table: TableName)}
  <button type="button" class="button plain small" data-testid="export-{table}" onclick={() => ondownload(table)}>
    <Icon name="download" size={18} />{words.download}
  </button>
{/snippet}

{#if totals.meetings === 0 && totals.recordings === 0}
  <Card><Empty icon="poll" title={words.none} hint={words.noneHint} /></Card>
{:else}
  <Stats
    items={[
      { label: words.meetings, value: words.number(totals.meetings) },
      { label: words.participants, value: words.number(totals.participants) },
      { label: words.meetingTime, value: total(totals.meeting_minutes) },
      { label: words.averageLength, value: duration((60 * totals.meeting_minutes) / Math.max(1, totals.meetings)) },
      { label: words.participantTime, value: total(totals.participant_minutes) },
      { label: words.recordings, value: words.number(totals.recordings) },
    ]}
  />
  <Card title={words.overTime} description={words.overTimeHint} testid="trends">
    {#snippet actions()}{@render download('periods')}{/snippet}
    <div class="charts">
      {#each charts as series (series.name)}
        <Chart title={series.name} kind="bars" {labels} series={[series]} axis={words.axes[interval]} />
      {/each}
    </div>
  </Card>
  <Card title={words.organisers}>
    {#snippet actions()}{@render download('organisers')}{/snippet}
    {@const columns = [words.organiser, words.meetings, words.participants, words.meetingTime, words.recordings]}
    <Table label={words.organisers} {columns} rows={organisers}>
      {#snippet row(one)}
        <td>{one.name ?? allMeetingsText.unknownOrganiser}</td>
        <td>{words.number(one.meetings)}</td>
        <td>{words.number(one.participants)}</td>
        <td>{total(one.meeting_minutes)}</td>
        <td>{words.number(one.recordings)}</td>
      {/snippet}
    </Table>
  </Card>
{/if}

<style>
  .charts {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr));
    gap: 1rem 2rem;
  }
</style>
