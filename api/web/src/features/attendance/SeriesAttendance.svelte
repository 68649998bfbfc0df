<script lang="ts">
  // The attendance of all dates of a series: a row for each person, and a column for each date.
  import type { PersonInSeries, Recap } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import DownloadButton from '../../portal/DownloadButton.svelte';
  import type { Save } from '../../portal/downloads';
  import Empty from '../../portal/Empty.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import { readAll } from '../../portal/paged.svelte';
  import SearchField from '../../portal/SearchField.svelte';
  import { language } from '../../text';
  import { portalText } from '../../text/portal';
  import { dateTime, zone } from '../../text/time';
  import { attendanceText } from './en-portal';
  import { matches } from './selection';

  let { recap, save }: { recap: Recap; save: Save } = $props();

  const STEP = 100;
  const ORDERS = ['name', 'absent', 'attended'] as const;

  const words = attendanceText.series;
  const number = new Intl.NumberFormat(language);
  const day = new Intl.DateTimeFormat(language, { day: 'numeric', month: 'short', timeZone: zone() });
  let dates = $state.raw<readonly string[]>([]);
  let search = $state('');
  let order = $state<(typeof ORDERS)[number]>('name');
  let room = $state(STEP);

  const loading = readAll(async (cursor) => {
    const page = await recap.seriesAttendance({ cursor });
    dates = page.dates;
    return { items: page.people, next: page.next };
  });

  /** The server has sorted them by name. */
  function arranged(people: readonly PersonInSeries[]): PersonInSeries[] {
    const [found, by] = [people.filter((one) => matches(one, search)), order];
    return by === 'name' ? found : found.sort((one, other) => other[by] - one[by]);
  }

  const download = (): Promise<void> =>
    save('attendance of all dates.csv', (options) => recap.exportSeriesAttendance(options));
</script>

<Loaded promise={loading}>
  {#snippet children(people)}
    {@const found = arranged(people)}
    <Card title={words.heading(dates.length)} description={words.hint} testid="series-attendance">
      {#snippet actions()}
        <DownloadButton label={portalText.portal.downloadCsv} testid="download-series" isPrimary save={download} />
      {/snippet}
      <div class="form-row">
        <SearchField hasCaption label={attendanceText.search} value={search} onsearch={(text) => (search = text)} />
        <label class="field">
          <span>{words.order}</span>
          <select bind:value={order} data-testid="series-order">
            {#each ORDERS as one (one)}<option value={one}>{words.orders[one]}</option>{/each}
          </select>
        </label>
      </div>
      {#if found.length === 0}
        <Empty icon="people" title={attendanceText.nobody} />
      {:else}
        <!-- The keyboard must be able to scroll it. -->
        <!-- svelte-ignore a11y_no_noninteractive_tabindex -->
        <div class="scroller" role="region" aria-label={words.title} tabindex="0">
          <table>
            <thead>
              <tr>
                <th scope="col">{attendanceText.columns.name}</th>
                <th scope="col">{words.attended}</th>
                <th scope="col">{words.absent}</th>
                {#each dates as date (date)}<th scope="col" title={dateTime(date)}>
                    {day.format(Date.parse(date))}
                  </th>{/each}
              </tr>
            </thead>
            <tbody>
              {#each found.slice(0, room) as one (one)}
                <tr data-testid="series-person">
                  <th scope="row" title={one.email}>
                    <bdi>{one.name}</bdi>
                    <!-- Guests choose their own names, so only the address of their invitation says who they are. -->
                    {#if one.unverified && one.email !== one.name}<div class="quiet">{one.email}</div>{/if}
                  </th>
                  <td>{number.format(one.attended)}</td>
                  <td>{number.format(one.absent)}</td>
                  {#each one.seconds as seconds, column (column)}
                    <td class:error-text={seconds === 0}>
                      {seconds === null ? '' : seconds === 0 ? words.absent : number.format(Math.ceil(seconds / 60))}
                    </td>
                  {/each}
                </tr>
              {/each}
            </tbody>
          </table>
        </div>
      {/if}
      {#if found.length > room}
        <button type="button" class="button plain small" onclick={() => (room += STEP)}>
          {portalText.portal.showMore}
        </button>
      {/if}
    </Card>
  {/snippet}
</Loaded>

<style>
  .scroller {
    overflow-x: auto;
  }

  table {
    border-spacing: 0;
    white-space: nowrap;
  }

  th,
  td {
    padding: 8px 10px;
    border-block-end: 1px solid var(--line);
    font-size: inherit;
    text-align: end;
  }

  tr > :first-child {
    position: sticky;
    inset-inline-start: 0;
    max-inline-size: 40vw;
    overflow: hidden;
    background: var(--surface);
    text-align: start;
    text-overflow: ellipsis;
  }

  tbody th {
    font-weight: normal;
  }
</style>
