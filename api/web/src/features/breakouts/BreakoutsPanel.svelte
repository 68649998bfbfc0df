<script lang="ts">
  // Lists all breakout rooms. Hosts manage them; others see their members and can join one.
  import { canModerate, type WhiteboardInfo, type WhiteboardList } from '@plenary/client';

  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import type { BreakoutState } from './breakouts.svelte';
  import { breakoutsText } from './en';
  import NewRooms from './NewRooms.svelte';
  import PreparedGroups from './PreparedGroups.svelte';
  import RoomBoard from './RoomBoard.svelte';
  import RoomControls from './RoomControls.svelte';
  import RoomList from './RoomList.svelte';

  interface Props {
    breakouts: BreakoutState;
    roster: Roster;
    permissions: Permissions;
    whiteboards: { list: readonly WhiteboardInfo[]; client: WhiteboardList };
    /** Called when the user has joined a room, or shows a group's result. */
    onentered: () => void;
  }

  let { breakouts, roster, permissions, whiteboards, onentered }: Props = $props();
</script>

<div class="one-column" role="group" aria-label={breakoutsText.title}>
  {#if canModerate(roster.self) && !breakouts.isOpen}<PreparedGroups {breakouts} />{/if}
  {#if !canModerate(roster.self)}
    <RoomList {breakouts} {roster} {onentered} />
  {:else if breakouts.rooms.length === 0}
    <NewRooms {breakouts} />
  {:else}
    <RoomControls {breakouts} {permissions} />
    <RoomBoard {breakouts} {roster} {permissions} {whiteboards} {onentered} />
  {/if}
</div>

<style>
  div {
    gap: 0.8rem;
    padding: 0.9rem;
    outline-offset: -3px;
  }
</style>
