<script lang="ts">
  // A participant's avatar and name, with their role and status below.
  import type { Member } from '@plenary/client';

  import { text } from '../../text';
  import { isAway } from './away';
  import { peopleText } from './en';
  import GuestMark from './GuestMark.svelte';
  import PersonAvatar from './PersonAvatar.svelte';
  import type { Roster } from './roster.svelte';

  /** `note` is added to the status. */
  let { roster, member, note }: { roster: Roster; member: Member; note?: string | undefined } = $props();

  const known = $derived(roster.unmarkedNameOf(member));
  const name = $derived(member.id === roster.selfId ? text.tiles.self(known) : known);
  const role = $derived(member.acting_host === true ? peopleText.actingHost : peopleText.roles[member.role]);
  const details = $derived(
    [
      role,
      note,
      ...(member.reconnecting === true ? [peopleText.reconnecting] : []),
      ...(isAway(member) ? [text.tiles.away] : []),
    ].filter((one) => one !== undefined),
  );
</script>

<PersonAvatar person={member} />
<span class="who flex-fill">
  <span class="line flex-row">
    <span class="name truncate" title={name} data-testid="person-name"><bdi>{name}</bdi></span>
    <GuestMark person={member} />
  </span>
  {#if details.length > 0}<span class="truncate small-print">{peopleText.details(details)}</span>{/if}
</span>

<style>
  .who {
    display: grid;
    line-height: 1.3;
  }

  .line {
    gap: 0.4rem;
    min-width: 0;
  }
</style>
