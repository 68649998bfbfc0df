<script lang="ts">
  // The participant list and, for hosts, the waiting room and the blocked people.
  import { canModerate, isPermitted, type Member } from '@plenary/client';
  import type { Snippet } from 'svelte';

  import CopyLink from '../../features/meetings/CopyLink.svelte';
  import BlockedPeople from '../../features/moderation/BlockedPeople.svelte';
  import type { Moderation } from '../../features/moderation/moderation.svelte';
  import type { Permissions } from '../../features/moderation/permissions.svelte';
  import WaitingRoom from '../../features/moderation/WaitingRoom.svelte';
  import { peopleText } from '../../features/participants/en';
  import { peopleOf } from '../../features/participants/people';
  import type { Roster } from '../../features/participants/roster.svelte';
  import { ROSTER_LIMIT } from '../../features/participants/roster-demand';
  import { handsText } from '../../features/reactions/en';
  import { webinarText } from '../../features/webinars/en-live';
  import type { WebinarState } from '../../features/webinars/webinar.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import Section from '../../ui/Section.svelte';
  import VirtualList from '../../ui/VirtualList.svelte';
  import PersonRow from './PersonRow.svelte';

  interface Props {
    moderation: Moderation;
    roster: Roster;
    permissions: Permissions;
    webinar: WebinarState;
    link: string;
    /** Renders the menu of a participant. */
    menu: Snippet<[Member]>;
  }

  let { moderation, roster, permissions, webinar, link, menu }: Props = $props();

  /** The height of a row, in rem. */
  const ROW_HEIGHT = 3.25;
  /** The roster of a large meeting can lag a second behind a search. */
  const ANSWER_MS = 1500;

  let search = $state('');
  let hasScrolled = $state(false);
  /** How many pages of matches the node is asked for. */
  let pages = $state(1);
  /** The search whose matches have had time to arrive. */
  let awaited = $state('');
  const requests = new Requests();
  const people = $derived(peopleOf(roster.participants, (member) => roster.nameOf(member), search, roster.hands));
  const onStage = $derived(webinar.hasStage ? people.all.filter((one) => !webinar.isInAudience(one)) : []);
  const others = $derived(webinar.hasStage ? people.all.filter((one) => webinar.isInAudience(one)) : people.all);
  const seesOnlyStage = $derived(webinar.hasStage && webinar.isAttendee);
  const title = $derived(
    webinar.hasStage
      ? webinarText.attendees(roster.count - webinar.staged.size + roster.audience)
      : text.call.count(roster.count, roster.audience),
  );
  const isHost = $derived(canModerate(roster.self));
  const hasWaitingRoom = $derived(
    permissions.settings.waiting_room || moderation.waiting > 0 || moderation.message !== undefined,
  );
  const key = ({ id }: Member): string => id;
  const invite = ({ id }: Member): void => void requests.run(webinar.invite(id));
  const needsFloor = (member: Member): boolean =>
    isHost && (member.may_unmute === true || !isPermitted('unmute', permissions.settings, member));

  function toggleFloor({ id, may_unmute: hasFloor }: Member): void {
    const { hostControls } = moderation;
    void requests.run(hasFloor === true ? hostControls.mute([id]) : hostControls.askToUnmute([id]));
  }

  $effect(() => {
    const text = search;
    const timer = setTimeout(() => (awaited = text), ANSWER_MS);
    return () => clearTimeout(timer);
  });
  // The list is sorted by name, so any row can be missing from a part of the roster.
  $effect(() => (hasScrolled && search === '' ? roster.demand.need() : undefined));
  $effect(() => (search === '' ? undefined : roster.demand.search(search, pages * ROSTER_LIMIT)));
</script>

<div>
  <div class="tools control-row">
    <input
      type="search"
      class="text-input"
      bind:value={search}
      oninput={() => ([pages, hasScrolled] = [1, false])}
      placeholder={peopleText.search}
      aria-label={peopleText.search}
      data-testid="search-people"
    />
    <CopyLink {link} />
  </div>
  {#if isHost && hasWaitingRoom}<WaitingRoom {moderation} {roster} />{/if}
  {#if webinar.hasStage}
    <Section title={webinarText.stage} testid="stage-section">
      <VirtualList items={onStage} {key} rowHeight={ROW_HEIGHT} label={webinarText.stage} testid="on-stage-list">
        {#snippet row(member)}<PersonRow {roster} {webinar} {member} {menu} />{/snippet}
      </VirtualList>
      {#if webinar.staged.size === 0}<p class="quiet">{webinarText.empty}</p>{/if}
    </Section>
  {/if}
  {#if seesOnlyStage}
    <p class="quiet" data-testid="webinar-privacy">{webinarText.privacy}</p>
  {:else}
    {#if people.hands.length > 0}
      <Section title={handsText.count(roster.hands.length)} testid="raised-hands">
        <!-- Before the list, which can be a thousand rows long. -->
        {#if isHost}
          <button
            type="button"
            class="button plain small lower"
            data-testid="lower-all"
            onclick={() => void requests.run(moderation.hostControls.lowerAllHands())}
          >
            {handsText.lowerAll}
          </button>
        {/if}
        {#if requests.error !== ''}<p class="quiet" role="alert">{requests.error}</p>{/if}
        <VirtualList items={people.hands} {key} rowHeight={ROW_HEIGHT} label={handsText.title} testid="hands">
          {#snippet row(member)}
            {@const handPlace = roster.handPlaces.get(member.id) ?? 0}
            <PersonRow
              {roster}
              {webinar}
              {member}
              {menu}
              {handPlace}
              oninvite={isHost ? invite : undefined}
              onfloor={needsFloor(member) ? toggleFloor : undefined}
            />
          {/snippet}
        </VirtualList>
      </Section>
    {/if}
    <Section {title} testid={webinar.hasStage ? 'attendees' : 'in-the-meeting'}>
      <VirtualList
        items={others}
        {key}
        rowHeight={ROW_HEIGHT}
        label={text.call.participants}
        testid="people-list"
        onscroll={() => (hasScrolled = true)}
      >
        {#snippet row(member)}<PersonRow {roster} {webinar} {member} {menu} />{/snippet}
      </VirtualList>
      {#if search !== '' && roster.isPartial && people.all.length >= pages * ROSTER_LIMIT}
        <button type="button" class="button plain small" data-testid="more-matches" onclick={() => (pages += 1)}>
          {peopleText.more}
        </button>
      {/if}
      {#if people.all.length === 0 && (!roster.isPartial || awaited === search)}<p class="quiet" role="status">
          {peopleText.nobodyFound}
        </p>{/if}
    </Section>
  {/if}
  {#if isHost && moderation.blocked.length > 0}<BlockedPeople {moderation} {roster} />{/if}
</div>

<style>
  .tools {
    padding: 0.7rem 1rem;
  }

  input {
    flex: 1 1 9rem;
    min-width: 0;
  }

  .lower {
    margin: 0 1rem 0.4rem;
  }

  p {
    padding: 0.3rem 1rem 0.8rem;
  }
</style>
