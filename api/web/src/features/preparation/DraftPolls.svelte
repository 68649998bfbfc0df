<script lang="ts">
  // The draft polls of a date, or those without one.
  import type { PollInfo } from '@plenary/client';

  import Card from '../../portal/Card.svelte';
  import Loaded from '../../portal/Loaded.svelte';
  import { Requests } from '../../rest/requests.svelte';
  import IconButton from '../../ui/IconButton.svelte';
  import { translateGroups } from '../../ui/live-texts';
  import { pollPanelText } from '../polls/en-live';
  import { PollDraftState } from '../polls/poll-draft.svelte';
  import PollForm from '../polls/PollForm.svelte';
  import { preparationText as words } from './en-portal';
  import type { Prepared } from './prepared.svelte';

  let { prepared, polls, date }: { prepared: Prepared; polls: readonly PollInfo[]; date?: string } = $props();

  const { api, meeting } = $derived(prepared);
  const requests = new Requests();
  const translated = translateGroups({ pollPanel: pollPanelText });
  const editing = $derived(prepared.polls.get(date));
  const edit = (poll: PollDraftState): void => void prepared.polls.set(date, poll);
  const close = (): void => void prepared.polls.delete(date);

  async function save({ draft, content }: PollDraftState): Promise<void> {
    const planned = { ...content, status: 'draft', ...(date !== undefined && { planned_for: date }) };
    await prepared.change(
      draft === undefined
        ? api.inMeeting(meeting, 'POST', 'polls', planned)
        : api.inMeeting(meeting, 'PATCH', `polls/${draft}`, content),
    );
    close();
  }

  const remove = (id: string): void =>
    void requests.run(prepared.change(api.inMeeting(meeting, 'DELETE', `polls/${id}`)));
</script>

<Card title={words.polls} description={words.pollsHint} testid="draft-polls">
  {#if polls.length > 0}
    <ul class="bare-list">
      {#each polls as poll (poll.id)}
        <li class="flex-row" data-testid="draft-poll">
          <bdi class="flex-fill wrap-text">{poll.question}</bdi>
          <IconButton
            icon="edit"
            size={18}
            label={words.about(words.edit, poll.question)}
            onclick={() => edit(new PollDraftState(poll, poll.id))}
          />
          <IconButton
            icon="delete"
            size={18}
            label={words.about(words.delete, poll.question)}
            onclick={() => remove(poll.id)}
          />
        </li>
      {/each}
    </ul>
  {/if}
  {#if editing}
    {@const poll = editing}
    <Loaded promise={translated}>
      <PollForm {poll} canStart={false} onsave={() => save(poll)} oncancel={close} />
    </Loaded>
  {:else}
    <div class="control-row">
      <button
        type="button"
        class="button plain small"
        data-testid="add-poll"
        onclick={() => edit(new PollDraftState())}
      >
        {words.addPoll}
      </button>
    </div>
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</Card>
