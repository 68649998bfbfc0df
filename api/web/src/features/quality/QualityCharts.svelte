<script lang="ts">
  // A participant's measurements over time.
  import type { QualityHistory } from '@plenary/client';

  import Chart from '../../portal/Chart.svelte';
  import { formatted } from '../../text/time';
  import { qualityText as words } from './en-portal';
  import { counted, highest, timeline } from './timeline';

  let { periods }: { periods: QualityHistory['periods'] } = $props();

  const DIRECTIONS = ['uplink', 'downlink'] as const;
  const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000];

  const line = $derived(timeline(periods));
  const clock = $derived<Intl.DateTimeFormatOptions>({
    hour: 'numeric',
    minute: '2-digit',
    ...(line.stepMs < MINUTE_MS && { second: '2-digit' }),
    ...(line.stepMs >= HOUR_MS && { month: 'short', day: 'numeric' }),
  });
  const axis = $derived({ axis: words.time, labels: line.steps.map(({ at }) => formatted(at, clock)) });
  const both = (values: (direction: (typeof DIRECTIONS)[number]) => (number | null)[]) =>
    DIRECTIONS.map((direction) => ({ name: words[direction], values: values(direction) }));
</script>

<div>
  <Chart
    title={words.loss}
    kind="lines"
    {...axis}
    series={both((direction) => highest(line, (period) => period[direction].loss_percent))}
    format={words.percent}
  />
  <Chart
    title={words.roundTrip}
    kind="lines"
    {...axis}
    series={[{ name: words.roundTrip, values: highest(line, (period) => period.round_trip_ms) }]}
    format={words.milliseconds}
  />
  <Chart
    title={words.bitrate}
    kind="lines"
    {...axis}
    series={both((direction) => highest(line, (period) => period[direction].kbps))}
    format={words.kbps}
  />
  <Chart
    title={words.freezes}
    kind="bars"
    {...axis}
    series={both((direction) => counted(line, (period) => period[direction].freezes))}
  />
</div>

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr));
    gap: 1rem 2rem;
  }
</style>
