<script lang="ts">
  // The page where administrators see how much the tenant meets.
  import { exportTrends, trends, type TrendsQuery } from '@plenary/client';

  import DayField from '../../portal/administration/DayField.svelte';
  import { administrationError } from '../../portal/administration/errors';
  import Card from '../../portal/Card.svelte';
  import { isDay } from '../../portal/days';
  import Loaded from '../../portal/Loaded.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { Query } from '../../portal/query.svelte';
  import type { Session } from '../../portal/session';
  import { addDays, countDays, localTime } from '../../portal/wall-clock';
  import { Requests } from '../../rest/requests.svelte';
  import { portalText } from '../../text/portal';
  import { zone } from '../../text/time';
  import { saveFile } from '../../ui/save-file';
  import { trendsText as words } from './en-portal';
  import TrendFigures from './TrendFigures.svelte';

  let { session }: { session: Session } = $props();

  const shared = portalText.administration;
  const PRESET_DAYS = [7, 30, 90, 365];
  /** Each interval with the longest range for which it is the default, and the longest that the server accepts, in days. */
  const INTERVALS = [
    { name: 'day', usual: 45, most: 1000 },
    { name: 'week', usual: 200, most: 6990 },
    { name: 'month', usual: Infinity, most: 30_000 },
  ] as const;
  const query = new Query();
  const today = localTime(Date.now(), zone()).day;
  const requests = new Requests(administrationError);

  const to = $derived(isDay(query.get('to')) ? query.get('to') : today);
  const from = $derived(isDay(query.get('from')) ? query.get('from') : addDays(to, -29));
  const days = $derived(countDays(from, to));
  const possible = $derived(INTERVALS.filter(({ most }) => days >= 1 && days <= most));
  const interval = $derived(
    (possible.find(({ name }) => name === query.get('interval')) ?? possible.find(({ usual }) => days <= usual))?.name,
  );
  const wanted = $derived<TrendsQuery | undefined>(interval && { from, to, interval, timezone: zone(), scope: 'all' });

  async function download(table: 'periods' | 'organisers'): Promise<void> {
    saveFile(await exportTrends(session.api, { ...wanted, table }), `${words.files[table]}-${from}-${to}.csv`);
  }
</script>

<PageHeader title={words.title} description={words.intro} />
<Card>
  <div class="form-row">
    <label class="field">
      <span>{words.range}</span>
      <select
        value={to === today && PRESET_DAYS.includes(days) ? String(days) : ''}
        onchange={({ currentTarget: { value } }) =>
          query.set({ from: addDays(today, 1 - Number(value)), to: today, interval: '' })}
      >
        {#each PRESET_DAYS as count (count)}<option value={String(count)}>{words.lastDays(count)}</option>{/each}
        <option value="" disabled>{words.custom}</option>
      </select>
    </label>
    <DayField label={shared.from} value={from} onchange={(day) => query.set({ from: day })} />
    <DayField label={shared.to} value={to} onchange={(day) => query.set({ from, to: day })} />
    <label class="field">
      <span>{words.interval}</span>
      <select value={interval} onchange={({ currentTarget }) => query.set({ interval: currentTarget.value })}>
        {#each possible as { name } (name)}<option value={name}>{words.intervals[name]}</option>{/each}
      </select>
    </label>
  </div>
</Card>
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
{#if wanted === undefined}
  <p class="error-text" role="alert">{days < 1 ? words.backwards : words.tooLong}</p>
{:else}
  <Loaded promise={trends(session.api, wanted)}>
    {#snippet children(found)}
      <TrendFigures trends={found} ondownload={(table) => void requests.create(() => download(table))} />
    {/snippet}
  </Loaded>
{/if}
