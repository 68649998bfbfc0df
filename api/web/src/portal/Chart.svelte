<script lang="ts">
  // A bar or line chart of values that aren't negative. Its table has the same values, also for screen readers.
  import { language } from '../text';
  import { formatterFor } from '../text/format';
  import { portalText } from '../text/portal';
  import { gridLines, labelled, linePath } from './chart-scale';
  import Table from './Table.svelte';

  interface Props {
    title: string;
    kind: 'bars' | 'lines';
    labels: readonly string[];
    /** Up to four series, each with one value per label. */
    series: readonly { name: string; values: readonly (number | null)[] }[];
    format?: (value: number) => string;
    /** What the labels are, such as days. It is the heading of the table's first column. */
    axis?: string;
  }

  let { title, kind, labels, series, format = formatterFor(language).number, axis = '' }: Props = $props();

  const words = portalText.portal;
  const COLOURS = ['var(--accent)', 'var(--series-2)', 'var(--series-3)', 'var(--series-4)'];
  // Sizes in CSS pixels. LETTER is the average width of a label's character.
  const [HEIGHT, TOP, BOTTOM, LETTER, WIDEST_BAR] = [200, 10, 174, 7, 40];

  let width = $state(600);
  let showsTable = $state(false);

  const longest = (texts: readonly string[]): number => Math.max(0, ...texts.map(({ length }) => length)) * LETTER;
  const grid = $derived(gridLines(series.flatMap(({ values }) => values.filter((value) => value !== null))));
  const left = $derived(longest(grid.map((value) => format(value))) + 8);
  const column = $derived(Math.max(0, width - left) / Math.max(1, labels.length));
  const bar = $derived(Math.min(WIDEST_BAR, (column * 0.72) / series.length));
  const x = (index: number): number => left + column * (index + 0.5);
  const y = (value: number): number => BOTTOM - ((BOTTOM - TOP) * value) / (grid.at(-1) ?? 1);
  const shown = (value: number | null = null): string => (value === null ? words.noValue : format(value));
  const tooltip = (index: number): string =>
    [labels[index], ...series.map(({ name, values }) => `${name}: ${shown(values[index])}`)].join('\n');
</script>

<figure class="one-column">
  <figcaption>
    <span class="title">{title}</span>
    {#if series.length > 1}
      {#each series as { name }, number (name)}
        <span class="key quiet"><i class="keeps-colours" style:background={COLOURS[number]}></i>{name}</span>
      {/each}
    {/if}
  </figcaption>
  <div bind:clientWidth={width}>
    <svg height={HEIGHT} aria-hidden="true">
      {#each grid as value (value)}
        <line x1={left} x2={width} y1={y(value)} y2={y(value)} />
        <text x={left - 8} y={y(value) + 4} text-anchor="end">{format(value)}</text>
      {/each}
      {#each labelled(labels.length, (width - left) / (longest(labels) + 12)) as index (index)}
        <text x={x(index)} y={HEIGHT - 6} text-anchor="middle">{labels[index]}</text>
      {/each}
      {#each series as { name, values }, number (name)}
        {#if kind === 'lines'}
          {@const points = values.map((value, index) => (value === null ? null : ([x(index), y(value)] as const)))}
          <path d={linePath(points)} style:stroke={COLOURS[number]} />
        {:else}
          {#each values as value, index (index)}
            {@const start = x(index) + bar * (number - series.length / 2)}
            {@const top = y(value ?? 0)}
            <rect x={start} y={top} width={bar} height={BOTTOM - top} rx="2" style:fill={COLOURS[number]} />
          {/each}
        {/if}
      {/each}
      {#each labels.keys() as index (index)}
        <rect class="hover" x={x(index) - column / 2} y={TOP} width={column} height={BOTTOM - TOP}>
          <title>{tooltip(index)}</title>
        </rect>
      {/each}
    </svg>
  </div>
  <details bind:open={showsTable}>
    <summary class="quiet">{words.showTable}</summary>
    {#if showsTable}
      <Table label={title} columns={[axis, ...series.map(({ name }) => name)]} rows={[...labels.keys()]}>
        {#snippet row(index)}
          <td>{labels[index]}</td>
          {#each series as { name, values } (name)}<td>{shown(values[index])}</td>{/each}
        {/snippet}
      </Table>
    {/if}
  </details>
</figure>

<style>
  figure {
    align-content: start;
    gap: 0.4rem;
    margin: 0;
  }

  figcaption {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0 1rem;
  }

  .title {
    flex: 1 0 auto;
    max-width: 100%;
    font-weight: 600;
  }

  .key,
  summary {
    font-size: 0.86rem;
  }

  i {
    display: inline-block;
    width: 0.7em;
    height: 0.7em;
    margin-inline-end: 0.4em;
    border-radius: 2px;
  }

  svg {
    display: block;
    width: 100%;
    overflow: visible;
    direction: ltr;
  }

  line {
    stroke: var(--line);
  }

  text {
    fill: var(--quiet);
    font-size: 12px;
  }

  path {
    fill: none;
    stroke-width: 2.5;
    stroke-linecap: round;
    stroke-linejoin: round;
  }

  .hover {
    fill: var(--text);
    opacity: 0;
  }

  .hover:hover {
    opacity: 0.06;
  }

  summary {
    width: fit-content;
    padding-block: 0.3rem;
    cursor: pointer;
  }
</style>
