<script lang="ts">
  // All polls. Hosts also create them here.
  import { canModerate } from '@plenary/client';
  import { tick } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import { usePanelMenu } from '../../ui/panel-menu';
  import { saveFile } from '../../ui/save-file';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { pollsText } from './en';
  import { pollPanelText } from './en-live';
  import { PollDraftState } from './poll-draft.svelte';
  import PollCard from './PollCard.svelte';
  import PollForm from './PollForm.svelte';
  import type { PollState } from './polls.svelte';
  import { inOrder } from './presentation';

  let { polls, roster, permissions }: { polls: PollState; roster: Roster; permissions: Permissions } = $props();

  const ordered = $derived(inOrder(polls.list));
  const isHost = $derived(canModerate(roster.self));
  const requests = new Requests();
  const { run } = requests;
  let form: ReturnType<typeof PollForm> | undefined = $state();
  let newButton: HTMLButtonElement | undefined = $state();

  async function write(poll: PollDraftState): Promise<void> {
    polls.draft = poll;
    await tick();
    form?.focus();
  }

  /** Closes the form. */
  async function finish(poll: PollDraftState): Promise<void> {
    // The host may have started another poll while this one was being saved.
    if (polls.draft !== poll) return;
    polls.draft = undefined;
    await tick();
    newButton?.focus();
  }

  async function save(poll: PollDraftState, isDraft: boolean): Promise<void> {
    // Another host may have deleted the draft in the meantime.
    const draft = polls.list.find(({ id }) => id === poll.draft)?.id;
    if (draft === undefined) {
      await polls.client.create(poll.content, { draft: isDraft });
    } else {
      await polls.client.edit(draft, poll.content);
      if (!isDraft) await polls.client.open(draft);
    }
    await finish(poll);
  }

  async function download(rows: 'options' | 'votes'): Promise<void> {
    saveFile(await polls.export(rows), `polls-${rows}.csv`);
  }

  usePanelMenu(() =>
    permissions.isRegularHost && ordered.some(({ status }) => status !== 'draft')
      ? [
          {
            name: 'download-polls',
            label: pollsText.download,
            icon: 'download',
            run: () => void run(download('options')),
          },
          {
            name: 'download-votes',
            label: pollsText.downloadVotes,
            icon: 'download',
            run: () => void run(download('votes')),
          },
        ]
      : [],
  );
</script>

{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
{#if isHost && polls.draft !== undefined}
  {@const poll = polls.draft}
  <PollForm bind:this={form} {poll} onsave={(isDraft) => save(poll, isDraft)} oncancel={() => void finish(poll)} />
{:else}
  {#if isHost}
    <button
      type="button"
      class="button small"
      class:plain={ordered.length > 0}
      data-testid="new-poll"
      bind:this={newButton}
      onclick={() => void write(new PollDraftState())}
    >
      <Icon name="plus" size={18} />{pollPanelText.create}
    </button>
  {/if}
  {#each ordered as poll (poll.id)}
    <PollCard
      {polls}
      {poll}
      {isHost}
      isRegularHost={permissions.isRegularHost}
      onedit={() => void write(new PollDraftState(poll, poll.id))}
      oncopy={() => void write(new PollDraftState(poll))}
    />
  {:else}
    <p class="empty quiet">{isHost ? pollPanelText.noneForHosts : pollPanelText.none}</p>
  {/each}
  {#if polls.hasMore}
    <button
      type="button"
      class="button plain small"
      data-testid="more-polls"
      onclick={() => void run(polls.client.loadAll())}
    >
      {text.activities.showAll}
    </button>
  {/if}
{/if}

<style>
  .empty {
    padding: 1.5rem 0;
    text-align: center;
  }
</style>
