<script lang="ts">
  // A participant's avatar and name, with their role and status below.
  import type { Member } from '@plenary/client';

  import { text } from '../../text';
  import Avatar from '../../ui/Avatar.svelte';
  import { isAway } from './away';
  import { peopleText } from './en';
  import type { Roster } from './roster.svelte';

  let { roster, member }: { roster: Roster; member: Member } = $props();

  const name = $derived(member.id === roster.selfId ? text.tiles.self(roster.nameOf(member)) : roster.nameOf(member));
  const role = $derived(member.acting_host === true ? peopleText.actingHost : peopleText.roles[member.role]);
  const details = $derived(
    [
      role,
      ...(member.reconnecting === true ? [peopleText.reconnecting] : []),
      ...(isAway(member) ? [text.tiles.away] : []),
    ].filter((one) => one !== undefined),
  );
</script>

<Avatar participant={member.id} name={member.name} />
<span class="who flex-fill">
  <span class="name truncate" title={name} data-testid="person-name"><bdi>{name}</bdi></span>
  {#if details.length > 0}<span class="truncate small-print">{peopleText.details(details)}</span>{/if}
</span>

<style>
  .who {
    display: grid;
    line-height: 1.3;
  }
</style>
