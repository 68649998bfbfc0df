<script lang="ts">
  // Shows hosts who has agreed to be recorded, and lets them ask the others again.
  import type { ConsentList, Member } from '@plenary/client';
  import { SvelteSet } from 'svelte/reactivity';

  import { Requests } from '../../rest/requests.svelte';
  import { Throttle } from '../../ui/throttle';
  import VirtualList from '../../ui/VirtualList.svelte';
  import { findPeople } from '../participants/people';
  import type { Roster } from '../participants/roster.svelte';
  import { recordingText } from './en';
  import type { RecordingState } from './recordings.svelte';

  let { recordings, roster }: { recordings: RecordingState; roster: Roster } = $props();

  /** The height of a row, in rem. */
  const ROW_HEIGHT = 2.6;
  /** The minimum interval between reloads of the answers in large meetings. */
  const EVERY_MS = 10_000;

  const words = recordingText.answers;
  const requests = new Requests();
  const asked = new SvelteSet<string>();

  let loaded = $state.raw<ConsentList | undefined>();
  const load = async (): Promise<void> => {
    loaded = await recordings.client.allConsents();
  };
  const loading = new Throttle<ConsentList>(EVERY_MS, () => void requests.run(load()));
  $effect(() => {
    if (recordings.consents.more === true) loading.push(recordings.consents);
  });
  $effect(() => () => loading.stop());

  const answers = $derived(recordings.consents.more === true && loaded !== undefined ? loaded : recordings.consents);
  const groups = $derived.by(() => {
    const [agreed, declined] = [new Set(answers.agreed), new Set(answers.declined)];
    const people = findPeople([...roster.participants.values()], (member) => roster.nameOf(member), '');
    return [
      {
        name: 'waiting',
        title: words.waiting,
        people: people.filter(({ id }) => !agreed.has(id) && !declined.has(id)),
      },
      { name: 'declined', title: words.declined, people: people.filter(({ id }) => declined.has(id)) },
      { name: 'agreed', title: words.agreed, people: people.filter(({ id }) => agreed.has(id)) },
    ].filter(({ people }) => people.length > 0);
  });
  const others = $derived(
    groups
      .filter(({ name }) => name !== 'agreed')
      .flatMap(({ people }) => people)
      .filter(({ id }) => id !== roster.selfId),
  );
  const key = ({ id }: Member): string => id;

  async function ask(people: readonly Member[], participant?: string): Promise<void> {
    if (await requests.run(recordings.client.ask(participant))) for (const { id } of people) asked.add(id);
  }
</script>

<section aria-label={words.title} data-testid="answers">
  {#each groups as { name, title, people } (name)}
    <h3 class="panel-hint">{title(people.length)}</h3>
    <VirtualList items={people} {key} rowHeight={ROW_HEIGHT} label={title(people.length)} testid="answers-{name}">
      {#snippet row(member)}
        <div class="person flex-row">
          <span class="truncate">{roster.nameOf(member)}</span>
          {#if name !== 'agreed' && member.id !== roster.selfId}
            {#if asked.has(member.id)}
              <em class="panel-hint">{words.asked}</em>
            {:else}
              <button
                type="button"
                aria-label={words.askOf(roster.nameOf(member))}
                data-testid="ask-again"
                onclick={() => void ask([member], member.id)}
              >
                {words.ask}
              </button>
            {/if}
          {/if}
        </div>
      {/snippet}
    </VirtualList>
  {/each}
  {#if others.length > 1}
    <button type="button" class="button plain small" data-testid="ask-all-again" onclick={() => void ask(others)}>
      {words.askAll}
    </button>
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</section>

<style>
  section {
    justify-self: stretch;
    min-width: 0;
    padding-top: 0.2rem;
    border-top: 1px solid var(--line);
  }

  h3 {
    margin: 0.5rem 0 0.1rem;
    font-weight: 600;
  }

  .person {
    justify-content: space-between;
    gap: 0.8rem;
    height: 100%;
  }

  span {
    min-width: 0;
  }

  em {
    font-style: normal;
  }

  .person button {
    flex: none;
    min-height: 36px;
    padding: 0 0.6rem;
    border: 0;
    border-radius: var(--radius-s);
    background: none;
    color: var(--accent);
    font-size: 0.92rem;
    font-weight: 600;
  }

  .person button:hover {
    background: var(--sunken);
  }

  .button {
    margin-top: 0.4rem;
  }
</style>
