<script lang="ts">
  // The participants' list of breakout rooms, with their members and join buttons.
  import { Requests } from '../../rest/requests.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import type { BreakoutState } from './breakouts.svelte';
  import { breakoutsText as words } from './en';

  let { breakouts, roster, onentered }: { breakouts: BreakoutState; roster: Roster; onentered: () => void } = $props();

  /** The maximum number of names listed per room. */
  const MAX_NAMES = 12;

  const requests = new Requests();
  /** The main room comes first. */
  const places = $derived(
    breakouts.isOpen ? [{ id: undefined, name: words.mainRoom }, ...breakouts.rooms] : breakouts.rooms,
  );

  async function enter(room: string | undefined): Promise<void> {
    if (await requests.run(breakouts.client.enter(room))) onentered();
  }
</script>

{#if breakouts.rooms.length === 0}
  <p role="status">{words.none}</p>
{:else}
  {#if !breakouts.isOpen}<p role="status">{words.notOpen}</p>{/if}
  {#if requests.error !== ''}<p class="error" role="alert">{requests.error}</p>{/if}
  <ul class="bare-list" data-testid="room-list">
    {#each places as { id, name } (id ?? '')}
      {@const people = breakouts.isOpen ? (breakouts.groups.get(id) ?? []) : []}
      {@const isHere = breakouts.isOpen && breakouts.current?.id === id}
      <li class="flex-row" data-room={id ?? ''}>
        <div class="wrap-text">
          <strong><bdi>{name}</bdi></strong>
          {#if isHere}
            <em>{words.here}</em>
          {:else if id !== undefined && breakouts.assigned?.id === id}
            <em>
              {words.yours}
            </em>
          {/if}
          {#if people.length > 0}
            <p>
              {words.names(
                people.slice(0, MAX_NAMES).map((member) => roster.nameOf(member)),
              )}{#if people.length > MAX_NAMES}&nbsp;{words.more(people.length - MAX_NAMES)}{/if}
            </p>
          {/if}
        </div>
        {#if breakouts.canEnter(id)}
          <button
            type="button"
            class="button small"
            aria-label={words.joinRoom(name)}
            data-testid="enter"
            onclick={() => void enter(id)}
          >
            {words.join}
          </button>
        {/if}
      </li>
    {/each}
  </ul>
{/if}

<style>
  li {
    gap: 0.8rem;
    min-height: 3.5rem;
    padding: 0.5rem 0;
  }

  li + li {
    border-top: 1px solid var(--line);
  }

  p,
  em {
    color: var(--quiet);
    font-size: 0.9rem;
    font-style: normal;
  }

  em {
    margin-inline-start: 0.4rem;
  }

  .error {
    color: var(--danger);
  }
</style>
