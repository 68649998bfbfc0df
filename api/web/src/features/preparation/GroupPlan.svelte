<script lang="ts">
  // The groups of a date, into which a host sorts the invited attendees.
  import type { Invitee, PlannedGroup } from '@plenary/client';
  import { untrack } from 'svelte';

  import Card from '../../portal/Card.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import { preparationText as words } from './en-portal';
  import type { Prepared } from './prepared.svelte';

  interface Props {
    prepared: Prepared;
    groups: readonly PlannedGroup[];
    date: string;
  }

  let { prepared, groups, date }: Props = $props();

  /** The server's limit on the number of rooms. */
  const MAX_GROUPS = 100;

  const { api, meeting } = $derived(prepared);
  const people = $derived(prepared.invitees.filter(({ role }) => role === 'attendee'));
  const requests = new Requests();
  const plan = $state(
    untrack(
      () =>
        prepared.plans.get(date) ?? {
          count: groups.length,
          places: Object.fromEntries(people.map((one) => [one.id, placeOf(one)])),
        },
    ),
  );
  untrack(() => prepared.plans.set(date, plan));
  let isSaved = $state(false);
  const names = $derived(
    Array.from(
      { length: Math.min(plan.count ?? 0, MAX_GROUPS) },
      (_, place) => groups[place]?.name ?? words.group(place + 1),
    ),
  );

  function placeOf({ participant_id: id }: Invitee): number {
    return groups.findIndex(({ participants }) => id !== undefined && participants.includes(id));
  }

  function shuffle(): void {
    const order = people.map(({ id }) => ({ id, key: Math.random() })).sort((one, other) => one.key - other.key);
    plan.places = Object.fromEntries(order.map(({ id }, position) => [id, position % names.length]));
    isSaved = false;
  }

  /** The invitees with a participant id for everyone in a group. Those who have never come get one now. */
  async function withRecords(): Promise<readonly Invitee[]> {
    const unknown = people.filter(
      ({ id, participant_id: own }) => own === undefined && names[plan.places[id] ?? -1] !== undefined,
    );
    if (unknown.length === 0) return people;
    const participants = unknown.map(({ id }) => id);
    await api.inMeeting(meeting, 'POST', 'participants', { participants, send_invitation: false });
    prepared.invitees = (await api.inMeeting(meeting, 'GET', 'invitees')).invitees;
    return people;
  }

  async function save(): Promise<void> {
    const known = await withRecords();
    const membersOf = (place: number): string[] =>
      known.flatMap((one) => (plan.places[one.id] === place ? (one.participant_id ?? []) : []));
    const body = {
      planned_for: groups[0]?.planned_for ?? date,
      groups: names.map((name, place) => ({ name, participants: membersOf(place) })),
    };
    await prepared.change(api.inMeeting(meeting, 'PUT', 'planned-groups', body));
    isSaved = true;
  }

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    void requests.create(save);
  }
</script>

<Card title={words.groups} description={words.groupsHint} testid="group-plan">
  <form class="stack" onsubmit={submit} oninput={() => (isSaved = false)}>
    <label class="field">
      <span>{words.count}</span>
      <input
        class="text-input"
        type="number"
        min="0"
        max={MAX_GROUPS}
        bind:value={plan.count}
        data-testid="group-count"
      />
    </label>
    {#if names.length > 0 && people.length > 0}
      <ul class="bare-list">
        {#each people as person (person.id)}
          {@const name = person.name || (person.email ?? person.id)}
          <li class="flex-row">
            <bdi class="flex-fill wrap-text">{name}</bdi>
            <select
              class="text-input"
              aria-label={words.groupOf(name)}
              bind:value={plan.places[person.id]}
              data-testid="group-of"
            >
              <option value={-1}>{words.noGroup}</option>
              {#each names as group, place (place)}<option value={place}>{group}</option>{/each}
            </select>
          </li>
        {/each}
      </ul>
    {/if}
    <div class="control-row">
      <button class="button small" data-testid="save-groups">{words.save}</button>
      {#if names.length > 0 && people.length > 0}
        <button type="button" class="button plain small" data-testid="shuffle-groups" onclick={shuffle}>
          {words.shuffle}
        </button>
      {/if}
      <p class="quiet" role="status" data-testid="groups-saved">{isSaved ? words.saved : ''}</p>
    </div>
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </form>
</Card>

<style>
  ul {
    display: grid;
    gap: 8px;
    max-block-size: 320px;
    overflow-y: auto;
  }

  select {
    inline-size: auto;
  }
</style>
