<script lang="ts">
  // People who can't join because a host has blocked them.
  import { Requests } from '../../rest/requests.svelte';
  import Section from '../../ui/Section.svelte';
  import { peopleText } from '../participants/en';
  import type { Roster } from '../participants/roster.svelte';
  import type { Moderation } from './moderation.svelte';

  let { moderation, roster }: { moderation: Moderation; roster: Roster } = $props();

  const requests = new Requests();
</script>

<Section title={peopleText.blocked(moderation.blocked.length)} testid="blocked" open={false}>
  <ul>
    {#each moderation.blocked as person (person.id)}
      <li class="wrap-row">
        <span><bdi>{roster.nameOf(person)}</bdi></span>
        <button
          type="button"
          class="button plain small"
          aria-label={peopleText.unblockOf(roster.nameOf(person))}
          onclick={() => void requests.run(moderation.hostControls.unblock(person.id))}
        >
          {peopleText.unblock}
        </button>
      </li>
    {/each}
  </ul>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</Section>

<style>
  ul {
    margin: 0;
    padding: 0 0 0.5rem;
    list-style: none;
  }

  li {
    justify-content: space-between;
    gap: 0.2rem 0.6rem;
    padding: 0.2rem 1rem;
  }

  span {
    min-width: 0;
    overflow-wrap: anywhere;
  }

  p {
    padding: 0 1rem 0.6rem;
  }
</style>
