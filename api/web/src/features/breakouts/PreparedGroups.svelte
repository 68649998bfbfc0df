<script lang="ts">
  // Offers the groups that were prepared for the date nearest to now, unless the rooms already are these groups.
  import type { PlannedGroup } from '@plenary/client';

  import { ignoreFailedRequest } from '../../rest/errors';
  import { Requests } from '../../rest/requests.svelte';
  import { dayOf, todayFirst } from '../../ui/planned-dates';
  import type { BreakoutState } from './breakouts.svelte';
  import { roomPanelText } from './en-live';

  let { breakouts }: { breakouts: BreakoutState } = $props();

  const requests = new Requests();
  let groups = $state.raw<readonly PlannedGroup[]>([]);
  // svelte-ignore state_referenced_locally
  breakouts.client.planned().then((all) => {
    const date = [...all].sort(todayFirst)[0]?.planned_for;
    groups = all.filter(({ planned_for: own }) => own === date);
  }, ignoreFailedRequest);

  function isRoom({ name, participants }: PlannedGroup, place: number): boolean {
    const room = breakouts.rooms[place];
    const present = participants.flatMap((id) => breakouts.everyone.get(id) ?? []);
    return room?.name === name && present.every((member) => member.assigned_room === room.id);
  }
</script>

{#if groups[0] && !(groups.length === breakouts.rooms.length && groups.every(isRoom))}
  {@const { planned_for: date } = groups[0]}
  <button
    type="button"
    class="button"
    data-testid="use-groups"
    onclick={() => void requests.create(() => breakouts.client.usePlanned(date))}
  >
    {roomPanelText.create.usePrepared(groups.length, dayOf(date))}
  </button>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
{/if}

<style>
  button {
    padding-block: 0.6rem;
  }
</style>
