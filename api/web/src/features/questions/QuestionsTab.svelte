<script lang="ts">
  // The questions to the hosts, and the form in which people ask them.
  import { canModerate, isPermitted } from '@plenary/client';
  import { tick } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import type { MenuAction } from '../../ui/menu-item';
  import { usePanelMenu } from '../../ui/panel-menu';
  import { saveFile } from '../../ui/save-file';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { webinarText } from '../webinars/en-live';
  import { questionsText as words } from './en';
  import QuestionCard from './QuestionCard.svelte';
  import type { QuestionState } from './questions.svelte';

  let { questions, roster, permissions }: { questions: QuestionState; roster: Roster; permissions: Permissions } =
    $props();

  const isHost = $derived(canModerate(roster.self));
  const isPanellist = $derived(roster.self?.role === 'presenter' && permissions.settings.presenters_answer === true);
  const reviews = $derived(permissions.settings.review_questions === true);
  const denial = $derived(permissions.denial('ask'));
  const isLocked = $derived(!questions.isEnabled || denial !== undefined);
  const allowsAnonymity = $derived(isPermitted('ask_anonymously', permissions.settings, roster.self));
  /** A ticked box stays, so that nobody is named against their will. */
  const needsName = $derived(questions.draft.anonymous && !allowsAnonymity);

  /** Questions are rendered in batches, because hundreds would be slow on phones. */
  const STEP = 50;
  let room = $state(STEP);
  /** What waits for a review comes first, although it has no votes. */
  const all = $derived(
    [...questions.list].sort((one, other) => Number(other.status === 'pending') - Number(one.status === 'pending')),
  );
  /** The user's own questions stay visible, and so do questions being answered, even if votes push them down. */
  const shown = $derived(all.filter(({ id, own }, index) => index < room || own === true || questions.answers.has(id)));

  const requests = new Requests();
  const { run } = requests;
  let announcement = $state('');
  let field: HTMLTextAreaElement | undefined = $state();
  /** Hosts start with the questions, and open the form from the menu. An unsent question keeps it open. */
  // svelte-ignore state_referenced_locally
  let wantsToAsk = $state(questions.draft.text !== '');

  async function ask(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    const { text: question, anonymous } = questions.draft;
    announcement = '';
    // The button would lose the focus when it becomes disabled.
    field?.focus();
    if (!(await requests.create(() => questions.client.ask(question.trim(), { anonymous })))) return;
    // The user may have started typing another question.
    if (questions.draft.text === question) questions.draft = { text: '', anonymous };
    wantsToAsk = questions.draft.text !== '';
    announcement = words.sent;
  }

  async function showForm(): Promise<void> {
    wantsToAsk = true;
    await tick();
    field?.focus();
  }

  function cancel(): void {
    questions.draft.text = '';
    wantsToAsk = false;
  }

  async function showMore(): Promise<void> {
    room += STEP;
    if (all.length < room && questions.hasMore) await run(questions.client.loadMore());
  }

  async function download(): Promise<void> {
    saveFile(await questions.export(), 'questions.csv');
  }

  const asking: MenuAction = { name: 'ask-question', label: words.ask, icon: 'edit', run: showForm };
  const saving: MenuAction = {
    name: 'download-questions',
    label: words.download,
    icon: 'download',
    run: () => void run(download()),
  };
  const toggling: MenuAction = $derived({
    name: 'toggle-questions',
    label: questions.isEnabled ? words.turnOff : words.turnOn,
    icon: questions.isEnabled ? 'block' : 'check',
    run: () => void run(questions.enable(!questions.isEnabled)),
  });
  const reviewing: MenuAction = $derived({
    name: 'toggle-review',
    label: reviews ? webinarText.review.turnOffReview : webinarText.review.turnOnReview,
    icon: 'check',
    run: () => void run(questions.review(!reviews)),
  });
  usePanelMenu(() => {
    const whileOn = questions.isEnabled ? [asking, ...(permissions.isRegularHost ? [reviewing] : [])] : [];
    return isHost ? [...whileOn, ...(all.length > 0 ? [saving] : []), toggling] : [];
  });
</script>

{#if !questions.isEnabled}
  <p class="quiet" data-testid="questions-off">{isHost ? words.offForHosts : words.off}</p>
{:else if denial !== undefined}
  <p class="quiet" data-testid="questions-denied">{denial}</p>
{/if}
<!-- A lock doesn't take a begun question away, so that its field keeps the focus. -->
{#if (!isLocked || questions.draft.text !== '') && (!isHost || wantsToAsk)}
  <form class="control-row" onsubmit={(event) => void ask(event)}>
    <label class="field">
      <span>{words.ask}</span>
      <textarea
        class="text-area"
        dir="auto"
        bind:this={field}
        bind:value={questions.draft.text}
        readonly={isLocked}
        rows="2"
        maxlength="2000"
        data-testid="question-text"></textarea>
    </label>
    {#if allowsAnonymity || needsName}<label class="check control-label">
        <input
          type="checkbox"
          bind:checked={questions.draft.anonymous}
          data-testid="question-anonymous"
        />{words.anonymous}
      </label>{:else}<p class="quiet" data-testid="question-named">{words.named}</p>{/if}
    {#if reviews && !isHost}<p class="quiet" data-testid="question-reviewed">{webinarText.review.reviewed}</p>{/if}
    {#if needsName}<p role="status" data-testid="question-needs-name">{words.needsName}</p>{/if}
    <div class="control-row">
      <button
        class="button small"
        data-testid="ask"
        disabled={questions.draft.text.trim() === '' || needsName || isLocked}
      >
        {words.send}
      </button>
      {#if isHost}<button type="button" class="button plain small" onclick={cancel}>
          {text.activities.cancel}
        </button>{/if}
    </div>
  </form>
{/if}
{#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
<p class="visually-hidden quiet" role="status">{announcement}</p>
{#each shown as question (question.id)}
  <QuestionCard {questions} {question} {isHost} {isPanellist} />
{:else}
  {#if questions.isEnabled}<p class="empty quiet">{isHost ? words.noneForHosts : words.none}</p>{/if}
{/each}
{#if shown.length < all.length || questions.hasMore}
  <button type="button" class="button plain small" data-testid="more-questions" onclick={() => void showMore()}>
    {words.more}
  </button>
{/if}

<style>
  form {
    justify-content: space-between;
  }

  .empty {
    padding: 1.5rem 0;
    text-align: center;
  }

  .field {
    width: 100%;
  }

  /* Disable resizing on touch screens, where the handle is too small. */
  @media (hover: none) {
    textarea {
      resize: none;
    }
  }

  .check input {
    width: 20px;
    height: 20px;
    margin: 0;
    accent-color: var(--accent);
  }
</style>
