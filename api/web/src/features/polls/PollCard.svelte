<script lang="ts">
  // A poll: its question, the ballot or the results, a button for the next step and a menu for the rest.
  import type { NamedVote, PollInfo } from '@plenary/client';
  import { tick } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import ActionMenu from '../../ui/ActionMenu.svelte';
  import { announce } from '../../ui/announce';
  import type { MenuAction } from '../../ui/menu-item';
  import { menuText, waitingText } from '../moderation/en';
  import { markedName } from '../participants/guests';
  import { dayOf } from '../../ui/planned-dates';
  import { pollsText } from './en';
  import { pollPanelText as words } from './en-live';
  import { actionsOf, type PollAction } from './poll-actions';
  import PollResults from './PollResults.svelte';
  import type { PollState } from './polls.svelte';
  import PollVote from './PollVote.svelte';
  import { startingChoices } from './presentation';

  interface Props {
    polls: PollState;
    poll: PollInfo;
    isHost: boolean;
    isRegularHost: boolean;
    onedit: () => void;
    oncopy: () => void;
  }

  let { polls, poll, isHost, isRegularHost, onedit, oncopy }: Props = $props();

  const isQuiz = $derived(poll.options.some(({ correct }) => correct === true));
  /** The unsent vote. */
  const begun = $derived(polls.votes.get(poll.id));
  const chosen = $derived(begun ?? startingChoices(poll));
  /** Hosts see the results instead of the ballot, until they choose to vote. */
  const showsBallot = $derived(poll.status === 'open' && (begun !== undefined || (!isHost && poll.voted !== true)));
  const canCancel = $derived(isHost || poll.voted === true);
  /** The text that explains why the user can't see the results yet. */
  const unseenResults = $derived(
    poll.voted !== true
      ? words.notShared
      : poll.status === 'open' && poll.results_for === 'everyone_afterwards'
        ? words.countedForNow
        : words.counted,
  );
  const requests = new Requests();
  const { run } = requests;
  let votes = $state.raw<NamedVote[] | undefined>();
  /** Named votes are rendered in batches, because thousands would block the page. */
  const STEP = 100;
  let shownVotes = $state(STEP);
  let card: HTMLElement | undefined = $state();

  const choose = (choices: readonly number[]): void => void polls.votes.set(poll.id, choices);

  async function vote(choices: readonly number[]): Promise<void> {
    if (!(await run(polls.client.vote(poll.id, [...choices])))) return;
    polls.votes.delete(poll.id);
    if (choices.length > 0) announce(words.voted);
  }

  async function showBallot(): Promise<void> {
    choose(chosen);
    await tick();
    card?.querySelector<HTMLElement>('form :is(input, button:enabled)')?.focus();
  }

  async function toggleVotes(): Promise<void> {
    votes = votes === undefined ? await polls.client.votes(poll.id) : undefined;
  }

  const { client } = $derived(polls);
  const all: Record<PollAction, Omit<MenuAction, 'name'>> = $derived({
    'start-poll': { label: words.start, icon: 'play', run: () => void run(client.open(poll.id)) },
    'close-poll': { label: words.close, icon: 'stop', run: () => void run(client.close(poll.id)) },
    'reopen-poll': { label: words.reopen, icon: 'again', run: () => void run(client.open(poll.id)) },
    'share-results': {
      group: words.resultsTitle,
      label: words.shareResults,
      icon: 'poll',
      run: () => void run(client.shareResults(poll.id, true)),
    },
    'hide-results': {
      group: words.resultsTitle,
      label: words.hideResults,
      icon: 'poll',
      run: () => void run(client.shareResults(poll.id, false)),
    },
    'who-voted': {
      group: words.resultsTitle,
      label: votes === undefined ? words.showVoters : words.hideVoters,
      icon: 'people',
      run: () => void run(toggleVotes()),
    },
    'edit-poll': { label: words.edit, icon: 'edit', run: onedit },
    'copy-poll': { label: words.copy, icon: 'copy', run: oncopy },
    'cast-vote': { group: pollsText.yours, label: words.vote, icon: 'check', run: showBallot },
    'change-vote': { group: pollsText.yours, label: words.change, icon: 'check', run: showBallot },
    'withdraw-vote': { group: pollsText.yours, label: words.withdraw, icon: 'undo', run: () => vote([]) },
    delete: {
      label: text.activities.delete,
      icon: 'delete',
      isSevere: true,
      question: words.deleteQuestion,
      run: () => void run(client.delete(poll.id)),
    },
  });
  const { primary, menu } = $derived(actionsOf(poll, isHost, isRegularHost));
</script>

<!-- It gets the focus after a vote, and screen readers would call an `article` just that. A ballot names the question itself. -->
<div
  class="card"
  role="group"
  aria-labelledby={showsBallot ? undefined : `poll-${poll.id}`}
  data-testid="poll"
  data-status={poll.status}
  bind:this={card}
>
  <header>
    <div class="wrap-text">
      <h3 id="poll-{poll.id}" dir="auto">{poll.question}</h3>
      <p class="marks small-print">
        <strong>{words.status[poll.status]}</strong>
        {#if poll.earlier}<span>{words.earlier}</span>{/if}
        {#if poll.status === 'draft' && poll.planned_for}<span>{dayOf(poll.planned_for)}</span>{/if}
        {#if isQuiz}<span>{words.quiz}</span>{/if}
        {#if poll.anonymous}<span>{pollsText.anonymous}</span>{:else if !isHost}<span>{words.named}</span>{/if}
      </p>
    </div>
    <ActionMenu
      label={menuText.of(poll.question)}
      actions={menu.map((name) => ({ name, ...all[name] }))}
      testids={{ button: 'poll-menu', menu: 'poll-actions' }}
    />
  </header>
  {#if poll.status === 'draft'}
    <ul>
      {#each poll.options as option, index (index)}<li><bdi>{option.text}</bdi></li>{/each}
    </ul>
  {:else if showsBallot}
    <PollVote
      {poll}
      {chosen}
      onchoose={choose}
      onvote={() => void vote(chosen)}
      oncancel={canCancel ? () => polls.votes.delete(poll.id) : undefined}
    />
  {:else if poll.results === undefined}
    <p data-testid="counted">{unseenResults}</p>
  {/if}
  {#if poll.results !== undefined}<PollResults {poll} />{/if}
  {#if isHost && votes !== undefined}
    <ul aria-label={words.votersTitle} data-testid="votes">
      {#each votes.slice(0, shownVotes) as { participant_id: id, name, unverified, choices } (id)}
        <li>
          {words.votedFor(
            markedName(name ?? '', unverified),
            choices.map((choice) => poll.options[choice]?.text ?? ''),
          )}
        </li>
      {/each}
    </ul>
    {#if votes.length > shownVotes}
      <button type="button" class="button plain small" data-testid="more-votes" onclick={() => (shownVotes += STEP)}>
        {waitingText.more(votes.length - shownVotes)}
      </button>
    {/if}
  {/if}
  {#if primary !== undefined && !showsBallot}
    <!-- A new button replaces the old one, so that a repeated key press doesn't take the next step too. -->
    {#key primary}
      <button
        type="button"
        class="button small"
        class:plain={!isHost || poll.status === 'closed'}
        data-testid={primary}
        onclick={({ detail }) => detail < 2 && void all[primary].run('')}
      >
        {all[primary].label}
      </button>
    {/key}
  {/if}
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
</div>

<style>
  .card {
    display: grid;
    gap: 0.6rem;
    min-width: 0;
    padding: 0.9rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-m);
  }

  .card[data-status='open'] {
    border-color: var(--accent);
  }

  header {
    display: flex;
    align-items: start;
    gap: 0.4rem;
  }

  /* The button of the menu sits in the corner of the card. */
  header > :global(div + div) {
    margin-block-start: -0.5rem;
    margin-inline-end: -0.5rem;
  }

  h3 {
    margin: 0;
    font-size: 1rem;
    overflow-wrap: anywhere;
  }

  ul {
    margin: 0;
    padding-inline-start: 1.2rem;
    overflow-wrap: anywhere;
  }

  ul:empty {
    display: none;
  }

  .marks {
    display: flex;
    flex-wrap: wrap;
    gap: 0 0.4rem;
  }

  .marks span::before {
    margin-inline-end: 0.4rem;
    content: '·';
  }
</style>
