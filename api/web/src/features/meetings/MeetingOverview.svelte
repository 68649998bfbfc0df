<script lang="ts">
  // What administrators see of one meeting: its state and its call quality, but not its content.
  import { type Api, TenantMeetings } from '@plenary/client';

  import type { Choice } from '../../portal/administration/choices';
  import { administrationError } from '../../portal/administration/errors';
  import { sectionLink } from '../../portal/administration/links';
  import Refreshed from '../../portal/administration/Refreshed.svelte';
  import Card from '../../portal/Card.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import Stats from '../../portal/Stats.svelte';
  import { instantOf, wallClock } from '../../portal/wall-clock';
  import { Requests } from '../../rest/requests.svelte';
  import { dateTime, zone } from '../../text/time';
  import ConfirmButton from '../../ui/ConfirmButton.svelte';
  import Icon from '../../ui/Icon.svelte';
  import ChooseUserDialog from '../accounts/ChooseUserDialog.svelte';
  import { qualityText } from '../quality/en-portal';
  import MeetingQuality from '../quality/MeetingQuality.svelte';
  import { allMeetingsText as words } from './en-portal';

  let { api, meeting }: { api: Api; meeting: string } = $props();

  const meetings = $derived(new TenantMeetings(api));
  const requests = new Requests(administrationError);
  let view: { refresh: () => Promise<void> } | undefined = $state();
  let isTransferring = $state(false);

  /** A link from a person's calls names one of them. */
  let period = $state.raw<{ since?: string; until?: string }>(
    Object.fromEntries(
      [...new URLSearchParams(location.search)].filter(([name]) => name === 'since' || name === 'until'),
    ),
  );

  function choose(date: string): void {
    const at = (time: string): string => instantOf({ date, time }, zone()).toISOString();
    period = date === '' ? {} : { since: at('00:00'), until: at('23:59') };
  }

  async function transfer({ id }: Choice): Promise<void> {
    await meetings.transfer(meeting, id);
    await view?.refresh();
  }

  async function end(): Promise<void> {
    await meetings.end(meeting, { keepScheduled: true });
    await view?.refresh();
  }

  async function remove(): Promise<void> {
    await meetings.delete(meeting);
    location.replace(sectionLink('meetings'));
  }
</script>

<a class="back flex-row" href={sectionLink('meetings')}><Icon name="back" size={18} />{words.all}</a>
<Refreshed read={() => meetings.find(meeting)} everyMs={5000} bind:this={view}>
  {#snippet children(one)}
    {#if one === undefined}
      <PageHeader title={words.notFound} description={words.notFoundHint} />
    {:else}
      {@const isLive = one.status === 'live' || one.status === 'paused'}
      {@const start = dateTime(one.started_at ?? one.meeting_start_time)}
      {@const held = one.status === 'scheduled' ? words.lastHeld(start) : words.started(start)}
      <PageHeader title={one.meeting_name} description={one.started_at === null ? words.starts(start) : held}>
        <a class="button plain small" href={sectionLink('audit', { meeting })}>{words.audit}</a>
        <button
          type="button"
          class="button plain small"
          data-testid="transfer-meeting"
          onclick={() => (isTransferring = true)}
        >
          {words.transfer.action}
        </button>
        {#if isLive}
          <ConfirmButton
            label={words.end}
            question={words.endQuestion}
            confirm={words.endNow}
            testid="end-meeting"
            confirmtestid="end-meeting-now"
            onconfirm={() => void requests.create(end)}
          />
        {:else}
          <ConfirmButton
            label={words.delete}
            question={one.meeting_type === 'recurring' ? words.deleteSeriesQuestion : words.deleteQuestion}
            confirm={words.deleteNow}
            testid="delete-meeting"
            confirmtestid="delete-meeting-now"
            onconfirm={() => void requests.create(remove)}
          />
        {/if}
      </PageHeader>
      {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
      <Stats
        items={[
          { label: words.status, value: words.statuses[one.status] },
          { label: words.organiser, value: one.creator_name ?? words.unknownOrganiser },
          ...(isLive ? [{ label: words.people, value: words.size(one.participant_count, one.audience_count) }] : []),
        ]}
      />
      <Card title={qualityText.title} description={qualityText.intro}>
        <label class="field day">
          <span>{qualityText.day}</span>
          <input
            class="text-input"
            type="date"
            value={period.since === undefined ? '' : wallClock(period.since, zone()).date}
            data-testid="quality-day"
            onchange={({ currentTarget }) => choose(currentTarget.value)}
          />
        </label>
        {#if one.meeting_type === 'recurring' && period.since === undefined}<p class="quiet">
            {qualityText.latestOccurrence}
          </p>{/if}
        {#key period}<MeetingQuality {api} {meeting} {...period} live={isLive && period.until === undefined} />{/key}
      </Card>
    {/if}
  {/snippet}
</Refreshed>
{#if isTransferring}
  <ChooseUserDialog
    {api}
    name="transfer"
    title={words.transfer.action}
    words={words.transfer}
    run={transfer}
    onclose={() => (isTransferring = false)}
  />
{/if}

<style>
  .day {
    max-inline-size: 14rem;
  }

  .back {
    justify-self: start;
    gap: 0.3rem;
    min-height: 28px;
    margin-bottom: -0.6rem;
  }
</style>
