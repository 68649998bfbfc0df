<script lang="ts">
  // Who attended an occurrence and when, and which invitees were absent.
  import type { AttendanceList, HeldOccurrence, PersonAttendance, Recap, Visit } from '@plenary/client';
  import { untrack } from 'svelte';

  import Card from '../../portal/Card.svelte';
  import DownloadButton from '../../portal/DownloadButton.svelte';
  import type { Save } from '../../portal/downloads';
  import Empty from '../../portal/Empty.svelte';
  import { type Page, Paged, readAll } from '../../portal/paged.svelte';
  import PagedTable from '../../portal/PagedTable.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import SearchField from '../../portal/SearchField.svelte';
  import { portalText } from '../../text/portal';
  import { duration, time, zone } from '../../text/time';
  import Avatar from '../../ui/Avatar.svelte';
  import { attendanceText as words } from './en-portal';
  import { matches, secondsOf } from './selection';

  let { recap, occurrence, save }: { recap: Recap; occurrence: HeldOccurrence; save: Save } = $props();

  const [PAGE, LARGEST_PAGE] = [100, 200];
  /** Further visits of a person are shown on request. */
  const VISITS_SHOWN = 3;

  const { columns } = words;
  let totals = $state.raw<AttendanceList | undefined>();

  let search = $state('');
  let isByTime = $state(false);

  function listOf(status: 'attended' | 'absent'): Paged<PersonAttendance> {
    const read = async (cursor: string | undefined, limit = PAGE): Promise<Page<PersonAttendance>> => {
      const page = await recap.attendance(occurrence, { status, cursor, limit });
      totals = page;
      return { items: page.people, next: page.next };
    };
    let everyone: PersonAttendance[] | undefined;
    return new Paged(async (cursor) => {
      if (untrack(() => search === '' && !isByTime)) return read(cursor);
      everyone ??= await readAll((next) => read(next, LARGEST_PAGE));
      const all = isByTime
        ? [...everyone].sort((one, other) => other.attended_seconds - one.attended_seconds)
        : everyone;
      const [found, from] = [all.filter((one) => matches(one, search)), Number(cursor ?? 0)];
      return {
        items: found.slice(from, from + PAGE),
        next: found.length > from + PAGE ? String(from + PAGE) : undefined,
      };
    });
  }

  function find(text: string): void {
    search = text;
    for (const list of [attended, absent]) void list.reload();
  }

  const [attended, absent] = [listOf('attended'), listOf('absent')];
  /** The policy can turn scores off. */
  const hasScores = $derived(attended.items.some(({ engagement }) => engagement !== null));

  const download = (name: string, rows: 'people' | 'visits'): Promise<void> =>
    save(name, (options) => recap.exportAttendance(occurrence, { ...options, rows }));
  const percentOf = (seconds: number): number =>
    Math.min(100, Math.round((100 * seconds) / Math.max(1, secondsOf(occurrence))));
</script>

{#snippet person(one: PersonAttendance)}
  <div class="person flex-row">
    <Avatar name={one.name} />
    <div>
      <bdi>{one.name}</bdi>
      {#if one.role !== 'attendee'}<span class="badge">{words.roles[one.role]}</span>{/if}
      {#if one.unverified}<span class="badge">{words.guest}</span>{/if}
      {#if one.email !== null && one.email !== one.name}<small class="quiet">{one.email}</small>{/if}
    </div>
  </div>
{/snippet}

{#snippet times(visits: readonly Visit[])}
  {#each visits as visit, index (index)}
    <div class="visit">{time(visit.joined_at)} – {time(visit.left_at)}</div>
  {/each}
{/snippet}

<Card
  title={words.attended(totals?.total_attended ?? occurrence.people ?? 0)}
  description={words.zone(zone())}
  testid="attendance"
>
  {#snippet actions()}
    <DownloadButton
      label={portalText.portal.downloadCsv}
      testid="download-attendance"
      isPrimary
      save={() => download('attendance.csv', 'people')}
    />
    <DownloadButton
      label={words.downloadVisits}
      testid="download-visits"
      save={() => download('joins.csv', 'visits')}
    />
  {/snippet}
  <div class="form-row">
    <SearchField hasCaption label={words.search} value={search} onsearch={find} />
    <label class="field">
      <span>{words.series.order}</span>
      <select bind:value={isByTime} data-testid="attendance-order" onchange={() => void attended.reload()}>
        <option value={false}>{words.series.orders.name}</option>
        <option value={true}>{words.series.orders.attended}</option>
      </select>
    </label>
  </div>
  <PagedTable
    list={attended}
    label={words.title}
    columns={[columns.name, columns.visits, columns.total, ...(hasScores ? [columns.engagement] : [])]}
    testid="attended"
  >
    {#snippet empty()}<Empty icon="people" title={words.nobody} />{/snippet}
    {#snippet row(one)}
      <td>{@render person(one)}</td>
      <td>
        <div>
          {@render times(one.visits.slice(0, VISITS_SHOWN))}
          {#if one.visits.length > VISITS_SHOWN}
            <details>
              <summary class="quiet">{words.moreVisits(one.visits.length - VISITS_SHOWN)}</summary>
              {@render times(one.visits.slice(VISITS_SHOWN))}
            </details>
          {/if}
        </div>
      </td>
      <td>
        <span>
          {duration(one.attended_seconds)}
          <span class="quiet">({words.share(percentOf(one.attended_seconds))})</span>
        </span>
      </td>
      {#if hasScores}<td>{one.engagement === null ? portalText.portal.noValue : words.score(one.engagement)}</td>{/if}
    {/snippet}
  </PagedTable>
  {#if totals !== undefined && totals.total_unlisted > 0}
    <p class="quiet">{words.unlisted(totals.total_unlisted)}</p>
  {/if}
</Card>

{#if totals !== undefined && totals.total_absent > 0}
  <Card title={words.absent(totals.total_absent)} testid="absent">
    <PagedView list={absent}>
      {#snippet empty()}<Empty icon="people" title={words.nobody} />{/snippet}
      {#snippet children(people)}
        <ul class="bare-list">
          {#each people as one, index (index)}
            <li>{@render person(one)}</li>
          {/each}
        </ul>
      {/snippet}
    </PagedView>
  </Card>
{/if}

<style>
  .person {
    gap: 0.7rem;
    overflow-wrap: anywhere;
  }

  small {
    display: block;
  }

  .visit {
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }

  summary {
    min-height: 24px;
    cursor: pointer;
  }

  ul {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(17rem, 100%), 1fr));
    gap: 0.8rem;
  }
</style>
