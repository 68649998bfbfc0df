<script lang="ts">
  // A question with its votes, its answer and the hosts' actions.
  import type { QuestionInfo } from '@plenary/client';
  import { tick } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { language, text } from '../../text';
  import { formatterFor } from '../../text/format';
  import ActionMenu from '../../ui/ActionMenu.svelte';
  import Icon from '../../ui/Icon.svelte';
  import type { MenuAction } from '../../ui/menu-item';
  import GuestMark from '../participants/GuestMark.svelte';
  import { webinarText } from '../webinars/en-live';
  import { questionsText } from './en';
  import type { QuestionState } from './questions.svelte';

  interface Props {
    /** Without the state of a call, the card is read-only. */
    questions?: QuestionState;
    question: QuestionInfo;
    isHost?: boolean;
    /** A presenter who may answer. */
    isPanellist?: boolean;
  }

  let { questions, question, isHost = false, isPanellist = false }: Props = $props();

  /** Formatted as in the button's name, because voice control finds a button by its visible text. */
  const votes = $derived(formatterFor(language).number(question.votes));
  const own = $derived(question.own === true);
  const isPublic = $derived(question.status === 'open' || question.status === 'answered');
  const mayAnswer = $derived(isHost || (isPanellist && isPublic));
  const name = $derived(
    question.name === undefined ? questionsText.somebody : own ? questionsText.self(question.name) : question.name,
  );
  /** The answer that is being written. */
  const answer = $derived(questions?.answers.get(question.id));
  const requests = new Requests();
  const { run } = requests;
  let field: HTMLTextAreaElement | undefined = $state();

  const write = (words: string): void => void questions?.answers.set(question.id, words);

  async function startAnswer(): Promise<void> {
    write(question.answer ?? '');
    await tick();
    field?.focus();
  }

  async function sendAnswer(event: SubmitEvent): Promise<void> {
    event.preventDefault();
    if (questions === undefined) return;
    if (await run(questions.client.answer(question.id, answer?.trim() ?? ''))) questions.answers.delete(question.id);
  }

  /** The next step for an open question is its button, so the menu has everything else. */
  function actionsOf({ client }: QuestionState): MenuAction[] {
    const { id, status } = question;
    const words = questionsText;
    const remove: MenuAction = {
      name: 'delete',
      label: text.activities.delete,
      icon: 'delete',
      isSevere: true,
      question: words.deleteQuestion,
      run: () => void run(client.delete(id)),
    };
    if (!mayAnswer) return own ? [remove] : [];
    if (status === 'dismissed')
      return [{ name: 'restore', label: words.restore, icon: 'undo', run: () => void run(client.restore(id)) }, remove];
    const label = question.answer === undefined ? words.writeAnswer : words.editAnswer;
    const answering: MenuAction =
      status === 'open'
        ? { name: 'answered-live', label: words.markAnswered, icon: 'check', run: () => void run(client.answer(id)) }
        : { name: 'write-answer', label, icon: 'edit', run: startAnswer };
    if (!isHost) return own ? [answering, remove] : [answering];
    if (status === 'pending') return [answering, remove];
    return [
      answering,
      { name: 'dismiss-question', label: words.dismiss, icon: 'close', run: () => void run(client.dismiss(id)) },
      remove,
    ];
  }
</script>

<article aria-labelledby="question-{question.id}" data-testid="question" data-status={question.status}>
  {#if questions === undefined}
    <span class="votes centred" role="img" aria-label={questionsText.votes(question.votes)}>
      <Icon name="up" size={18} />{votes}
    </span>
  {:else}
    <button
      type="button"
      class="votes centred"
      aria-pressed={question.voted === true}
      aria-label={questionsText.vote(question.votes)}
      disabled={!isPublic}
      data-testid="upvote"
      onclick={() => void run(questions.client.vote(question.id, question.voted !== true))}
    >
      <Icon name="up" size={18} />{votes}
    </button>
  {/if}
  <div class="content flex-fill tight-stack">
    <header>
      <p class="name wrap-text quiet">
        <bdi>{name}</bdi>
        <GuestMark
          person={question}
        />{#if !isPublic}{` · ${question.status === 'pending' ? questionsText.pending : questionsText.dismissed}`}{/if}
      </p>
      {#if questions}
        <ActionMenu
          label={questionsText.options(name)}
          actions={actionsOf(questions)}
          testids={{ button: 'question-menu', menu: 'question-actions' }}
        />
      {/if}
    </header>
    <p class="text" dir="auto" id="question-{question.id}">{question.text}</p>
    {#if question.answer !== undefined}
      <p class="answer" data-testid="answer">
        <strong>{questionsText.answeredBy(question.answered_by ?? questionsText.somebody)}</strong><bdi>
          {question.answer}
        </bdi>
      </p>
    {:else if question.status === 'answered'}
      <p class="answer"><strong>{questionsText.answeredLive}</strong></p>
    {/if}
    {#if questions && mayAnswer && answer !== undefined}
      <form class="flex-fill tight-stack" onsubmit={(event) => void sendAnswer(event)}>
        <textarea
          class="text-area"
          dir="auto"
          bind:value={() => answer, write}
          bind:this={field}
          rows="3"
          maxlength="2000"
          aria-label={questionsText.answerOf(question.text)}
          data-testid="answer-text"></textarea>
        <div class="actions">
          <button class="button small" data-testid="send-answer" disabled={answer.trim() === ''}>
            {questionsText.sendAnswer}
          </button>
          <button type="button" class="button plain small" onclick={() => questions.answers.delete(question.id)}>
            {text.activities.cancel}
          </button>
        </div>
      </form>
    {:else if questions && isHost && question.status === 'pending'}
      {@const { client } = questions}
      <div class="actions">
        <button
          type="button"
          class="button small"
          data-testid="approve-question"
          onclick={() => void run(client.restore(question.id))}
        >
          {webinarText.review.approve}
        </button>
        <button
          type="button"
          class="button plain small"
          data-testid="dismiss-pending"
          onclick={() => void run(client.dismiss(question.id))}
        >
          {questionsText.dismiss}
        </button>
      </div>
    {:else if mayAnswer && question.status === 'open'}
      <div class="actions">
        <button type="button" class="button plain small" data-testid="write-answer" onclick={() => void startAnswer()}>
          <Icon name="reply" size={18} />{questionsText.answer}
        </button>
      </div>
    {/if}
    {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  </div>
</article>

<style>
  article {
    display: flex;
    gap: 0.7rem;
    padding: 0.7rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-m);
  }

  .votes {
    flex: none;
    align-self: start;
    min-width: 44px;
    min-height: 52px;
    padding: 0.2rem 0.4rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-s);
    background: none;
    font-variant-numeric: tabular-nums;
  }

  .votes[aria-pressed='true'] {
    border-color: transparent;
    background: var(--accent);
    color: var(--on-accent);
    font-weight: 700;
  }

  header {
    display: flex;
    align-items: start;
  }

  /* The button of the menu sits in the corner of the card, and doesn't make the line taller. */
  header > :global(div) {
    margin-block: -0.5rem -0.7rem;
    margin-inline-end: -0.5rem;
  }

  .name {
    font-size: 0.85rem;
  }

  .text,
  .answer {
    overflow-wrap: anywhere;
    white-space: pre-wrap;
  }

  .answer {
    padding-inline-start: 0.7rem;
    border-inline-start: 3px solid var(--line);
  }

  .answer strong {
    display: block;
    font-size: 0.85rem;
  }

  .actions {
    display: flex;
    flex-wrap: wrap;
    gap: 0.4rem;
  }

  /* Disable resizing on touch screens, where the handle is too small. */
  @media (hover: none) {
    textarea {
      resize: none;
    }
  }
</style>
