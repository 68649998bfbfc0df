<script lang="ts">
  // Edits who is invited to a meeting, and who of them is a co-host or a presenter.
  import type { Invitee, Scheduling } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { schedulingText } from './en-portal';
  import { isSamePerson, labelOf } from './form';
  import NoMail from './NoMail.svelte';
  import { PeoplePicker } from './people-picker.svelte';
  import PeopleCombobox from './PeopleCombobox.svelte';
  import PersonLine from './PersonLine.svelte';

  interface Props {
    people: Invitee[];
    scheduling: Scheduling;
    organizer: Pick<Invitee, 'id' | 'email'>;
    /** Only hosts decide the roles. */
    assignsRoles: boolean;
    /** The meeting is a webinar. */
    hasPanel: boolean;
    sendsMail: boolean;
    invitesOutsiders: boolean;
    maySearch: boolean;
  }

  let {
    people = $bindable(),
    scheduling,
    organizer,
    assignsRoles,
    hasPanel,
    sendsMail,
    invitesOutsiders,
    maySearch,
  }: Props = $props();

  const { people: words, roles } = schedulingText;
  // svelte-ignore state_referenced_locally
  const picker = new PeoplePicker(
    scheduling,
    {
      has: (person) => isSamePerson(organizer, person) || people.some((other) => isSamePerson(other, person)),
      add: (person) => people.push(person),
    },
    maySearch,
  );

  let field: { focus: () => void } | undefined = $state();

  /** Adds what is left in the field. Returns whether everything that the user entered is now an invitee. */
  export async function settle(): Promise<boolean> {
    await picker.commit();
    const isSettled = picker.invalid.length === 0 && picker.text === '';
    if (!isSettled) field?.focus();
    return isSettled;
  }

  /** Runs an action whose button disappears, and gives the focus to the field. */
  function thenFocus(action: () => unknown): void {
    action();
    field?.focus();
  }
</script>

<Card title={words.title} description={people.length > 0 ? words.count(people.length) : ''}>
  <PeopleCombobox bind:this={field} {picker} />
  {#if !invitesOutsiders}<p class="quiet">{words.onlyMembers}</p>{/if}
  {#if picker.invalid.length > 0}
    <div class="invalid" data-testid="invalid-addresses">
      <p role="alert">{words.invalid(picker.invalid.length)}</p>
      <ul class="bare-list">
        {#each picker.invalid as entry, position (position)}
          <li class="flex-row">
            <span class="wrap-text">{entry}</span>
            <IconButton
              icon="edit"
              size={18}
              label={words.correct(entry)}
              onclick={() => thenFocus(() => picker.correct(position))}
            />
          </li>
        {/each}
      </ul>
      <button
        type="button"
        class="button plain small"
        data-testid="ignore-invalid"
        onclick={() => thenFocus(() => (picker.invalid = []))}
      >
        {words.ignore(picker.invalid.length)}
      </button>
    </div>
  {/if}
  {#if people.length > 0}
    <ul class="bare-list">
      {#each people as person, position (person.id)}
        {@const name = labelOf(person)}
        {@const isFixed = person.role === 'host' || (person.role !== 'attendee' && !assignsRoles)}
        <li class="flex-row" data-testid="invitee">
          <PersonLine {person} />
          {#if isFixed}
            <span class="badge">{roles[person.role]}</span>
          {:else}
            {#if assignsRoles}
              {#if hasPanel || person.role === 'presenter'}
                <label class="flex-row">
                  <input
                    type="checkbox"
                    bind:checked={
                      () => person.role === 'presenter', (on) => (person.role = on ? 'presenter' : 'attendee')
                    }
                    aria-label={words.isPanellist(name)}
                    data-testid="panellist"
                  />
                  {words.panellist}
                </label>
              {/if}
              <label class="flex-row">
                <input
                  type="checkbox"
                  bind:checked={() => person.role === 'co_host', (on) => (person.role = on ? 'co_host' : 'attendee')}
                  aria-label={words.isCoHost(name)}
                  data-testid="co-host"
                />
                {words.coHost}
              </label>
            {/if}
            <IconButton
              icon="close"
              size={18}
              label={words.remove(name)}
              testid="remove-invitee"
              onclick={() => thenFocus(() => people.splice(position, 1))}
            />
          {/if}
        </li>
      {/each}
    </ul>
  {/if}
  {#if !sendsMail}<NoMail />{:else if people.length > 0}<p class="quiet">{words.willBeMailed}</p>{/if}
</Card>

<style>
  li,
  label {
    gap: 0.35rem;
  }

  label {
    flex: none;
    min-height: 40px;
    cursor: pointer;
  }

  label,
  .quiet {
    font-size: 0.875rem;
  }

  input {
    width: 18px;
    height: 18px;
    margin: 0;
    accent-color: var(--accent);
  }

  .invalid {
    padding: 0.7rem 0.8rem;
    border-radius: var(--radius-s);
    background: var(--danger-soft);
  }

  .invalid p {
    font-weight: 600;
  }
</style>
