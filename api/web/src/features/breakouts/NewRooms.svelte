<script lang="ts">
  // The form in which hosts create the first breakout rooms.
  import { Requests } from '../../rest/requests.svelte';
  import type { BreakoutState } from './breakouts.svelte';
  import { breakoutsText } from './en';
  import { roomPanelText } from './en-live';

  let { breakouts }: { breakouts: BreakoutState } = $props();

  type How = keyof typeof roomPanelText.create.hows;

  const words = roomPanelText.create;
  const HOWS = Object.keys(words.hows) as How[];
  /** The server's limit on the number of rooms. */
  const MAX_ROOMS = 100;

  const requests = new Requests();
  // Computed once, so that the field doesn't change when someone joins.
  // svelte-ignore state_referenced_locally
  let count = $state<number | null>(breakouts.suggestedCount());
  let how = $state<How>('random');

  async function create(): Promise<void> {
    const { client } = breakouts;
    const number = Math.min(Math.max(Math.round(count ?? 1), 1), MAX_ROOMS);
    await client.create(Array.from({ length: number }, (_, index) => breakoutsText.name(index + 1)));
    if (how === 'random') return client.distribute();
    // Latecomers are not assigned randomly when participants or the host choose the rooms.
    await client.change({ participants_choose: how === 'choose', assign_latecomers: false });
  }
</script>

<form
  class="loose-stack"
  data-testid="new-rooms"
  onsubmit={(event) => {
    event.preventDefault();
    void requests.create(create);
  }}
>
  <p class="quiet">{words.intro}</p>
  <label class="field">
    <span>{words.count}</span>
    <input type="number" min="1" max={MAX_ROOMS} required bind:value={count} data-testid="room-count" />
  </label>
  <label class="field">
    <span>{words.how}</span>
    <select bind:value={how} data-testid="how-to-assign">
      {#each HOWS as one (one)}<option value={one}>{words.hows[one]}</option>{/each}
    </select>
  </label>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  <button class="button" data-testid="create-rooms">{words.create}</button>
</form>
