<script lang="ts">
  // The organiser and the invitees of a meeting.
  import type { InviteeList } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import { schedulingText } from './en-portal';
  import { moderates } from './form';
  import NoMail from './NoMail.svelte';
  import PersonLine from './PersonLine.svelte';

  interface Props {
    list: InviteeList;
    lacksMail: boolean;
    /** Whether to say how to invite people if there are none. */
    explains: boolean;
  }

  let { list, lacksMail, explains }: Props = $props();

  const { people: words, roles } = schedulingText;
  const AT_FIRST = 15;
  const people = $derived([...list.invitees].sort((a, b) => Number(moderates(b.role)) - Number(moderates(a.role))));

  let showsAll = $state(false);
</script>

<Card title={words.title} description={people.length > 0 ? words.count(people.length) : ''} testid="invitees">
  {#if lacksMail && people.length > 0}<NoMail />{/if}
  <ul class="bare-list">
    <li class="flex-row"><PersonLine person={list.organizer} /><span class="badge">{words.organizer}</span></li>
    {#each showsAll ? people : people.slice(0, AT_FIRST) as person (person.id)}
      <li class="flex-row" data-testid="invitee">
        <PersonLine {person} />
        {#if roles[person.role]}<span class="badge">{roles[person.role]}</span>{/if}
      </li>
    {/each}
  </ul>
  {#if people.length === 0 && explains}<p class="quiet">{words.nobody}</p>{/if}
  {#if !showsAll && people.length > AT_FIRST}
    <button type="button" class="button plain small" onclick={() => (showsAll = true)}>
      {words.showAll(people.length)}
    </button>
  {/if}
</Card>

<style>
  li {
    gap: 0.5rem;
  }
</style>
