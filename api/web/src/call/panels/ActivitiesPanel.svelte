<script lang="ts">
  // Polls and questions, in two tabs.
  import { untrack } from 'svelte';

  import type { Permissions } from '../../features/moderation/permissions.svelte';
  import type { Roster } from '../../features/participants/roster.svelte';
  import type { PollState } from '../../features/polls/polls.svelte';
  import PollsTab from '../../features/polls/PollsTab.svelte';
  import type { QuestionState } from '../../features/questions/questions.svelte';
  import QuestionsTab from '../../features/questions/QuestionsTab.svelte';
  import { text } from '../../text';
  import type { Notices } from '../../ui/notices.svelte';
  import type { ActivityTab } from './panels';

  let {
    polls,
    questions,
    roster,
    permissions,
    notices,
    tab: current = $bindable(),
  }: {
    polls: PollState;
    questions: QuestionState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    tab: ActivityTab;
  } = $props();

  const TABS: ActivityTab[] = ['polls', 'questions'];

  const news = $derived({ polls: polls.unanswered, questions: questions.unseen });

  let buttons: Partial<Record<ActivityTab, HTMLButtonElement>> = $state({});

  function onkeydown(event: KeyboardEvent): void {
    if (!['ArrowLeft', 'ArrowRight'].includes(event.key)) return;
    event.preventDefault();
    current = current === 'polls' ? 'questions' : 'polls';
    buttons[current]?.focus();
  }

  let content: HTMLElement | undefined = $state();

  $effect(() => {
    if (current === 'questions' && questions.unseen > 0) questions.unseen = 0;
  });
  $effect(() => {
    const tab = current;
    // Dismiss the notice, since the tab now shows the announced item.
    untrack(() => notices.dismiss(tab));
    content?.parentElement?.scrollTo(0, 0);
  });
</script>

<div class="tabs" role="tablist" aria-label={text.activities.title}>
  {#each TABS as tab (tab)}
    <button
      type="button"
      role="tab"
      id="tab-{tab}"
      aria-selected={current === tab}
      aria-controls="activities"
      tabindex={current === tab ? 0 : -1}
      data-testid="tab-{tab}"
      bind:this={buttons[tab]}
      onclick={() => (current = tab)}
      {onkeydown}
    >
      {text.activities.tabs[tab]}
      {#if news[tab] > 0}<span class="new accent-colours">{text.activities.news[tab](news[tab])}</span>{/if}
    </button>
  {/each}
</div>
<div class="tab one-column" bind:this={content} role="tabpanel" id="activities" aria-labelledby="tab-{current}">
  {#if current === 'polls'}<PollsTab {polls} {roster} {permissions} />{:else}<QuestionsTab
      {questions}
      {roster}
      {permissions}
    />{/if}
</div>

<style>
  .tabs {
    position: sticky;
    z-index: 1;
    top: 0;
    display: flex;
    border-bottom: 1px solid var(--line);
    background: var(--surface);
  }

  button {
    flex: 1 1 0;
    min-height: 44px;
    padding: 0.2rem;
    border: 0;
    border-bottom: 3px solid transparent;
    background: none;
    font-weight: 600;
  }

  button[aria-selected='true'] {
    border-bottom-color: var(--accent);
  }

  .tab:focus-visible,
  button:focus-visible {
    outline-offset: -3px;
  }

  .new {
    display: inline-block;
    margin-inline-start: 0.3rem;
    padding: 0.1rem 0.45rem;
    border-radius: 10px;
    font-size: 0.75rem;
  }

  .tab {
    gap: 0.8rem;
    padding: 0.9rem;
  }
</style>
