<script lang="ts">
  // The content of the home page.
  import { Agenda, type AgendaMeeting, hasRight } from '@plenary/client';
  import { onMount, untrack } from 'svelte';

  import Card from '../../portal/Card.svelte';
  import Failure from '../../portal/Failure.svelte';
  import PagedView from '../../portal/PagedView.svelte';
  import PageHeader from '../../portal/PageHeader.svelte';
  import { Query } from '../../portal/query.svelte';
  import type { Session } from '../../portal/session';
  import { localTime } from '../../portal/wall-clock';
  import { ROOT } from '../../rest/link';
  import { formatted, zone } from '../../text/time';
  import Icon from '../../ui/Icon.svelte';
  import JoinField from '../codes/JoinField.svelte';
  import PersonalRoom from '../codes/PersonalRoom.svelte';
  import PresetPrompt from '../policies/PresetPrompt.svelte';
  import UnconfirmedEmails from '../profiles/UnconfirmedEmails.svelte';
  import { agendaText as words } from './en-portal';
  import HiddenMeetings from './HiddenMeetings.svelte';
  import { HomeLists } from './home.svelte';
  import { dayAndTime } from './labels';
  import LiveNow from './LiveNow.svelte';
  import NewMeeting from './NewMeeting.svelte';
  import PastRow from './PastRow.svelte';
  import RecordingRow from './RecordingRow.svelte';
  import UpcomingList from './UpcomingList.svelte';
  import Week from './Week.svelte';

  let { session }: { session: Session } = $props();

  /** How often a visible page asks what is live, in milliseconds. */
  const REFRESH_MS = 10_000;

  const agenda = new Agenda(untrack(() => session.api));
  const lists = new HomeLists(agenda);
  let now = $state(Date.now());
  const query = new Query();
  const showsWeek = $derived(query.get('view') === 'week');
  let week: { reload: () => Promise<void> } | undefined = $state();
  let toHide: AgendaMeeting | undefined = $state.raw();
  const mayCreate = $derived(hasRight(session.me.policy, 'create_meetings'));
  const hiding = $derived({ me: session.me.user_id, onhide: (meeting: AgendaMeeting) => (toHide = meeting) });

  onMount(() => {
    const timer = setInterval(() => void refresh(), REFRESH_MS);
    return () => clearInterval(timer);
  });

  async function refresh(): Promise<void> {
    if (document.hidden) return;
    now = Date.now();
    if (await lists.refresh(now)) await week?.reload();
  }

  function choose(isWeek: boolean): void {
    query.set({ view: isWeek ? 'week' : '' });
  }
</script>

<svelte:document onvisibilitychange={() => void refresh()} />

{#snippet viewAll(path: string, label: string)}
  <a class="all" href={ROOT + path} aria-label={words.viewAllOf(label)}>{words.viewAll}</a>
{/snippet}

<PageHeader
  title={words.greeting(localTime(now, zone()).minutes / 60, session.me.name ?? '')}
  description={formatted(now, { weekday: 'long', month: 'long', day: 'numeric' })}
/>
<div class="actions">
  {#if mayCreate}
    <NewMeeting {session} />
    <a class="button plain" href="{ROOT}schedule" data-testid="schedule"><Icon name="calendar" />{words.schedule}</a>
  {/if}
  <div class="join"><JoinField /></div>
</div>

<!-- Without any address, the lists lack the meetings that have invited one. -->
{#if session.me.email === null}<UnconfirmedEmails {session} />{/if}
{#if lists.live.items.length > 0}<LiveNow meetings={lists.live.items} {now} {...hiding} />{/if}
{#if lists.live.error !== undefined}<Failure error={lists.live.error} onretry={() => void refresh()} />{/if}
<PresetPrompt me={session.me} />

<div class="columns one-column" class:wide={showsWeek}>
  <Card title={words.upcoming.title} testid="upcoming">
    {#snippet actions()}
      <div class="views" role="group" aria-label={words.upcoming.views}>
        <button type="button" aria-pressed={!showsWeek} data-testid="view-list" onclick={() => choose(false)}>
          {words.upcoming.list}
        </button>
        <button type="button" aria-pressed={showsWeek} data-testid="view-week" onclick={() => choose(true)}>
          {words.upcoming.week}
        </button>
      </div>
    {/snippet}
    {#if showsWeek}<Week {agenda} {now} bind:this={week} />{:else}<UpcomingList
        list={lists.upcoming}
        {mayCreate}
        {now}
        {...hiding}
      />{/if}
    <HiddenMeetings
      {agenda}
      bind:asked={toHide}
      onchange={() => Promise.all([lists.live.reload(), lists.upcoming.reload(), week?.reload()])}
    />
  </Card>

  <div class="side one-column">
    {#if hasRight(session.me.policy, 'personal_room')}<PersonalRoom {session} />{/if}
    <Card title={words.past.recent} testid="recent-meetings">
      {#snippet actions()}
        {#if lists.past.items.length > 0}{@render viewAll('past', words.past.title)}{/if}
      {/snippet}
      <PagedView list={lists.past}>
        {#snippet empty()}<p class="quiet" data-testid="empty">{words.past.emptyHint}</p>{/snippet}
        {#snippet children(items)}
          <ul class="bare-list">
            {#each items as occurrence (occurrence.meeting.id + occurrence.started_at)}
              <PastRow {occurrence} when={dayAndTime(occurrence.started_at, now)} />
            {/each}
          </ul>
        {/snippet}
      </PagedView>
    </Card>
    <Card title={words.recordings.recent} testid="recent-recordings">
      {#snippet actions()}
        {#if lists.recordings.items.length > 0}{@render viewAll('recordings', words.recordings.title)}{/if}
      {/snippet}
      <PagedView list={lists.recordings}>
        {#snippet empty()}
          <p class="quiet" data-testid="empty">{words.recordings.emptyHint}</p>
        {/snippet}
        {#snippet children(items)}
          <ul class="bare-list">
            {#each items as recording (recording.id)}
              <RecordingRow api={session.api} {recording} when={dayAndTime(recording.started_at, now)} />
            {/each}
          </ul>
        {/snippet}
      </PagedView>
    </Card>
  </div>
</div>

<style>
  .actions {
    display: flex;
    flex-wrap: wrap;
    align-items: start;
    gap: 0.75rem;
  }

  .join {
    flex: 1 1 100%;
  }

  .columns,
  .side {
    align-items: start;
    gap: 1.25rem;
  }

  .views {
    display: flex;
    padding: 3px;
    border-radius: var(--radius-s);
    background: var(--sunken);
  }

  .views button {
    min-height: 34px;
    padding: 0 0.9rem;
    border: 1px solid transparent;
    border-radius: 8px;
    background: none;
    font-size: 0.92rem;
  }

  .views [aria-pressed='true'] {
    border-color: var(--line);
    background: var(--surface);
    font-weight: 600;
  }

  .all {
    font-size: 0.92rem;
    font-weight: 550;
  }

  @media (max-width: 560px) {
    .actions > :global(.button) {
      flex: 1 1 auto;
      padding-inline: 0.9rem;
    }
  }

  @media (min-width: 861px) {
    /* The buttons line up with the field, which has a label above it. */
    .actions > :global(.button) {
      margin-top: calc(0.875rem * 1.5 + 0.4rem);
    }

    .join {
      flex-basis: 17rem;
      max-width: 28rem;
    }

    .join:not(:first-child) {
      margin-inline-start: 0.75rem;
    }

    .columns:not(.wide) {
      grid-template-columns: minmax(0, 1fr) minmax(0, 24rem);
    }

    .wide .side {
      grid-template-columns: repeat(auto-fit, minmax(17rem, 1fr));
    }
  }
</style>
