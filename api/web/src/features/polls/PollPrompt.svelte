<script lang="ts">
  // The ballot of an open poll, which stays over the call until the user votes or dismisses it. It never takes the focus.
  import type { PollInfo } from '@plenary/client';

  import { Requests } from '../../rest/requests.svelte';
  import { inTab } from '../../storage/store';
  import { text } from '../../text';
  import IconButton from '../../ui/IconButton.svelte';
  import { returnFocus } from '../../ui/keep-focus';
  import type { Notices } from '../../ui/notices.svelte';
  import { pollsText } from './en';
  import { pollPanelText as words } from './en-live';
  import type { PollState } from './polls.svelte';
  import PollVote from './PollVote.svelte';
  import { inOrder, startingChoices } from './presentation';

  /** `onshowpolls` opens the panel, which has the results. */
  let { polls, notices, onshowpolls }: { polls: PollState; notices: Notices; onshowpolls: () => void } = $props();

  const DISMISSED_KEY = 'plenary.dismissed-polls';

  const requests = new Requests();
  let dismissed = $state.raw(inTab.get(DISMISSED_KEY)?.split(' ') ?? []);
  const awaitsVote = ({ id, status, voted, earlier }: PollInfo): boolean =>
    status === 'open' && voted !== true && earlier !== true && !dismissed.includes(id);
  /** The oldest, so that another poll doesn't replace a ballot under the user's finger. */
  const poll = $derived(polls.unanswered > 0 ? inOrder(polls.list).findLast(awaitsVote) : undefined);

  function dismiss(id: string): void {
    dismissed = [...dismissed, id];
    inTab.set(DISMISSED_KEY, dismissed.join(' '));
  }

  async function vote({ id, question }: PollInfo, choices: readonly number[]): Promise<void> {
    if (!(await requests.run(polls.client.vote(id, [...choices])))) return;
    polls.votes.delete(id);
    notices.show({ key: 'voted', title: words.voted, text: question, run: onshowpolls });
  }
</script>

{#if poll}
  {#key poll.id}
    {@const chosen = polls.votes.get(poll.id) ?? startingChoices(poll)}
    <section
      class="outlined"
      aria-labelledby="prompted-poll"
      data-region
      data-testid="poll-prompt"
      {@attach returnFocus}
    >
      <header>
        <div class="wrap-text">
          <h2 id="prompted-poll" dir="auto">{poll.question}</h2>
          <p class="small-print">{poll.anonymous ? pollsText.anonymous : words.named}</p>
        </div>
        <IconButton icon="close" label={text.controls.dismiss} testid="dismiss-poll" onclick={() => dismiss(poll.id)} />
      </header>
      <PollVote
        {poll}
        {chosen}
        onchoose={(choices) => polls.votes.set(poll.id, choices)}
        onvote={() => void vote(poll, chosen)}
        oncancel={undefined}
      />
      {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
    </section>
  {/key}
{/if}

<style>
  section {
    display: grid;
    gap: 0.4rem;
    width: min(26rem, 100vw - 1.25rem);
    margin-block: 0.5rem;
    padding: 0.6rem 0.8rem 0.8rem;
    border-color: var(--accent);
    box-shadow: 0 1px 6px rgb(0 0 0 / 45%);
    pointer-events: auto;
  }

  /* Where there is room, it lies over the people, so that a slide keeps its size. */
  @media (min-width: 761px), (orientation: landscape) {
    section {
      position: absolute;
      z-index: 13;
      inset-inline-end: var(--slide-tools, 0.5rem);
      bottom: var(--dock, 0px);
      width: 19rem;
      max-height: calc(100% - var(--dock, 0px) - 1rem);
      overflow-y: auto;
    }
  }

  header {
    display: flex;
    align-items: start;
    justify-content: space-between;
  }

  h2 {
    padding-top: 0.3rem;
    font-size: 1rem;
  }
</style>
