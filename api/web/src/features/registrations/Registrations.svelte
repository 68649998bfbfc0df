<script lang="ts">
  // Who has registered for a meeting and who came, for its hosts.
  import type { Api, PlannedMeeting, Registration } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import DownloadButton from '../../portal/DownloadButton.svelte';
  import SearchField from '../../portal/SearchField.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { folded } from '../../search/folding';
  import { portalText } from '../../text/portal';
  import { keepFocus } from '../../ui/keep-focus';
  import { saveFile } from '../../ui/save-file';
  import { exportQuery } from '../../ui/table-options';
  import { registrationsText as words } from './en-portal';

  let { api, meeting }: { api: Api; meeting: PlannedMeeting } = $props();

  /** The number of rows that are shown at first, and the server's limit for one decision. */
  const STEP = 100;

  const requests = new Requests();
  let all = $state.raw<readonly Registration[] | undefined>();
  let search = $state('');
  let room = $state(STEP);
  /** The outcome of the last decision, for screen readers. */
  let decided = $state('');
  const having = (status: Registration['status']): Registration[] => (all ?? []).filter((one) => one.status === status);
  const pending = $derived(having('pending'));
  const found = $derived(
    [...pending, ...having('approved'), ...having('declined')].filter(({ name, email }) =>
      folded(`${name} ${email}`).includes(folded(search)),
    ),
  );
  const came = $derived((all ?? []).filter(({ joined_at: at }) => at !== null).length);

  /** The export has all in one response, where the list would take up to 50. */
  async function load(): Promise<void> {
    const file = await api.download(meeting.id, 'registrations/export?format=json');
    all = (JSON.parse(await file.text()) as { data: { registrations: Registration[] } }).data.registrations;
  }

  async function decide(people: readonly Registration[], status: 'approved' | 'declined'): Promise<void> {
    try {
      for (let first = 0; first < people.length; first += STEP) {
        const emails = people.slice(first, first + STEP).map(({ email }) => email);
        await api.inMeeting(meeting.id, 'PATCH', 'registrations', { emails, status });
      }
      decided = words.about(
        words.statuses[status],
        people.length === 1 ? (people[0]?.name ?? '') : String(people.length),
      );
    } finally {
      await load();
    }
  }

  async function download(): Promise<void> {
    saveFile(
      await api.download(meeting.id, `registrations/export?${exportQuery()}`),
      `${meeting.meeting_name} registrations.csv`,
    );
  }

  void requests.run(load());
</script>

{#snippet decision(one: Registration, status: 'approved' | 'declined', label: string)}
  {#if one.status !== status && meeting.status !== 'ended'}
    <button
      type="button"
      class="button plain small"
      aria-label={words.about(label, one.name)}
      data-testid="mark-{status}"
      onclick={() => void requests.run(decide([one], status))}
    >
      {label}
    </button>
  {/if}
{/snippet}

{#if (meeting.webinar?.registration ?? 'off') !== 'off' || all?.length}
  <Card
    title={words.title}
    description={all === undefined
      ? ''
      : all.length === 0
        ? words.none
        : words.totals(having('approved').length, pending.length, came)}
    testid="registrations"
  >
    {#snippet actions()}
      {#if pending.length > 1}
        <button
          type="button"
          class="button small"
          data-testid="approve-all"
          onclick={() => void requests.run(decide(pending, 'approved'))}
        >
          {words.approveAll}
        </button>
      {/if}
      {#if all?.length}<DownloadButton
          label={portalText.portal.downloadCsv}
          testid="download-registrations"
          save={download}
        />{/if}
    {/snippet}
    {#if all !== undefined && all.length > 10}<SearchField
        label={words.search}
        value={search}
        onsearch={(text) => (search = text)}
      />{/if}
    <p class="visually-hidden" role="status">{decided}</p>
    <ul class="bare-list stack" {@attach keepFocus}>
      {#each found.slice(0, room) as one (one.email)}
        <li class="wrap-row" data-testid="registrant">
          <div class="flex-fill wrap-text">
            <bdi>{one.name}</bdi>
            <span class="badge" class:good={one.joined_at !== null} class:warn={one.status === 'pending'}>
              {one.joined_at === null ? words.statuses[one.status] : words.came}
            </span>
            <small class="quiet" dir="ltr">{one.email}</small>
          </div>
          <div class="control-row">
            {@render decision(one, 'approved', words.approve)}
            {@render decision(one, 'declined', words.decline)}
          </div>
        </li>
      {/each}
    </ul>
    {#if found.length > room}
      <button type="button" class="button plain small" onclick={() => (room += STEP)}>
        {portalText.portal.showMore}
      </button>
    {/if}
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </Card>
{/if}

<style>
  li > :first-child {
    flex-basis: 14rem;
  }

  small {
    display: block;
  }
</style>
