<script lang="ts">
  // The analytics of an occurrence. A chart without data is left out.
  import type { AnalyticsReport } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Chart from '../../portal/Chart.svelte';
  import { time } from '../../text/time';
  import { recapText } from './en-portal';

  let { analytics }: { analytics: AnalyticsReport } = $props();

  const { charts: words, figures } = recapText;
  const timeline = $derived(analytics.timeline ?? []);
  const labels = $derived(timeline.map(({ from }) => time(from)));
  const people = $derived([{ name: words.peopleSeries, values: timeline.map((one) => one.participants) }]);
  const activity = $derived([
    { name: figures.messages, values: timeline.map((one) => one.messages) },
    { name: figures.questions, values: timeline.map((one) => one.questions) },
  ]);
  const engagement = $derived.by(() => {
    const levels = analytics.meeting_analytics.participant_engagement;
    const values = [levels.high_engagement, levels.medium_engagement, levels.low_engagement];
    return [{ name: words.peopleSeries, values }];
  });

  const hasData = (series: readonly { values: number[] }[]): boolean =>
    series.some(({ values }) => values.some((value) => value > 0));
</script>

{#if hasData(people)}
  <Card testid="chart-people">
    <Chart
      title={words.people}
      kind={labels.length > 2 ? 'lines' : 'bars'}
      axis={words.time}
      {labels}
      series={people}
    />
  </Card>
{/if}
<div class="loose-stack">
  {#if hasData(activity)}
    <Card testid="chart-activity">
      <Chart title={words.activity} kind="bars" axis={words.time} {labels} series={activity} />
    </Card>
  {/if}
  {#if hasData(engagement)}
    <Card testid="chart-engagement">
      <Chart
        title={words.engagement}
        kind="bars"
        axis={words.level}
        labels={Object.values(words.levels)}
        series={engagement}
      />
      <p class="quiet">{words.engagementHint}</p>
    </Card>
  {/if}
</div>

<style>
  div {
    grid-template-columns: repeat(auto-fit, minmax(min(24rem, 100%), 1fr));
  }

  p {
    font-size: 0.88rem;
  }
</style>
