<script lang="ts">
  // The form in which hosts write a poll.
  import { tick } from 'svelte';

  import { Requests } from '../../rest/requests.svelte';
  import { text } from '../../text';
  import { isComposing } from '../../ui/composing';
  import Icon from '../../ui/Icon.svelte';
  import { pollPanelText } from './en-live';
  import MoveButtons from './MoveButtons.svelte';
  import { MAX_OPTIONS, type WrittenOption, type PollDraftState } from './poll-draft.svelte';

  interface Props {
    poll: PollDraftState;
    /** `isDraft`: save the poll without opening it. */
    onsave: (isDraft: boolean) => Promise<void>;
    oncancel: () => void;
    /** False outside of a call, where a poll can only be saved. */
    canStart?: boolean;
  }

  let { poll, onsave, oncancel, canStart = true }: Props = $props();

  const words = pollPanelText.form;

  const requests = new Requests();
  let announcement = $state('');
  let form: HTMLFormElement | undefined = $state();

  const nameOf = (one: WrittenOption, index: number): string =>
    one.text.trim() === '' ? words.option(index + 1) : one.text;

  /** Focuses the first field. */
  export function focus(): void {
    form?.querySelector('input')?.focus();
  }

  /** Inserts an option after `index`, and focuses it. */
  async function add(index = poll.options.length - 1): Promise<void> {
    if (poll.add(index + 1)) await focusOption(index + 1);
  }

  async function remove(index: number): Promise<void> {
    poll.remove(index);
    await focusOption(Math.min(index, poll.options.length - 1));
  }

  async function focusOption(index: number): Promise<void> {
    await tick();
    form?.querySelectorAll<HTMLInputElement>('[data-option]')[index]?.focus();
  }

  function move(one: WrittenOption, index: number, step: -1 | 1): void {
    poll.move(index, step);
    announcement = text.activities.moved(nameOf(one, index), index + step + 1, poll.options.length);
  }

  function onkeydown(event: KeyboardEvent, index: number): void {
    if (event.key !== 'Enter' || isComposing(event)) return;
    event.preventDefault();
    void add(index);
  }

  async function save(isDraft: boolean): Promise<void> {
    if (poll.problem === undefined) await requests.create(() => onsave(isDraft));
    else requests.error = words[poll.problem];
  }
</script>

<form
  class="bare-box one-column"
  bind:this={form}
  data-testid="poll-form"
  onsubmit={(event) => {
    event.preventDefault();
    void save(false);
  }}
>
  <label class="field">
    <span>{words.question}</span>
    <input dir="auto" bind:value={poll.question} maxlength="500" data-testid="poll-question" />
  </label>
  <label class="field">
    <span>{words.kind}</span>
    <select bind:value={poll.kind} data-testid="poll-kind">
      {#each ['single', 'multiple', 'ranking'] as const as one (one)}
        <option value={one}>
          {words.kinds[one]}
        </option>
      {/each}
    </select>
  </label>
  <fieldset class="bare-box one-column">
    <legend class="field-hint">{words.options}</legend>
    {#each poll.options as one, index (one.id)}
      <div class="option flex-row">
        {#if poll.hasAnswers}
          <input
            type="checkbox"
            bind:checked={one.correct}
            aria-label={words.correct(nameOf(one, index))}
            data-testid="correct"
          />
        {/if}
        <input
          class="text framed"
          dir="auto"
          bind:value={one.text}
          maxlength="200"
          aria-label={words.option(index + 1)}
          placeholder={words.option(index + 1)}
          data-option
          data-testid="poll-option"
          onkeydown={(event) => onkeydown(event, index)}
        />
        <MoveButtons
          name={nameOf(one, index)}
          {index}
          count={poll.options.length}
          onmove={(step) => move(one, index, step)}
        />
        <button
          type="button"
          class="remove borderless centred"
          aria-label={words.remove(nameOf(one, index))}
          disabled={poll.options.length <= 2}
          onclick={() => void remove(index)}
        >
          <Icon name="close" size={18} />
        </button>
      </div>
    {/each}
    <button
      type="button"
      class="button plain small"
      data-testid="add-option"
      disabled={poll.options.length >= MAX_OPTIONS}
      onclick={() => void add()}
    >
      {words.add}
    </button>
    <p class="visually-hidden" role="status">{announcement}</p>
  </fieldset>
  {#if poll.kind !== 'ranking'}
    <label class="control-label">
      <input type="checkbox" bind:checked={poll.isQuiz} data-testid="poll-quiz" />{words.quiz}
    </label>
  {/if}
  <label class="control-label">
    <input type="checkbox" bind:checked={poll.anonymous} data-testid="poll-anonymous" />{words.anonymous}
  </label>
  <label class="field">
    <span>{words.results}</span>
    <select bind:value={poll.resultsFor} data-testid="poll-results-for">
      {#each ['everyone_afterwards', 'everyone', 'hosts'] as const as one (one)}
        <option value={one}>
          {words.resultsFor[one]}
        </option>
      {/each}
    </select>
  </label>
  {#if requests.error !== ''}<p class="error-text" role="alert">{requests.error}</p>{/if}
  <div class="actions flex-row">
    <button class="button small" data-testid="save-poll">
      {canStart ? pollPanelText.start : pollPanelText.saveDraft}
    </button>
    {#if canStart}
      <button type="button" class="button plain small" data-testid="save-draft" onclick={() => void save(true)}>
        {pollPanelText.saveDraft}
      </button>
    {/if}
    <button type="button" class="button plain small" onclick={oncancel}>{text.activities.cancel}</button>
  </div>
</form>

<style>
  form,
  fieldset {
    gap: 0.7rem;
  }

  fieldset {
    gap: 0.4rem;
  }

  legend {
    padding: 0 0 0.4rem;
    font-weight: 550;
  }

  .option,
  .actions {
    gap: 0.3rem;
  }

  .actions {
    flex-wrap: wrap;
    gap: 0.5rem;
  }

  /* With large text, the buttons wrap below the field. */
  .option {
    flex-wrap: wrap;
    justify-content: end;
  }

  .text {
    flex: 1 1 6rem;
    min-width: 0;
    min-height: 40px;
    padding: 0 0.6rem;
    background: var(--surface);
  }

  input[type='checkbox'] {
    flex: none;
    width: 24px;
    height: 24px;
    margin: 0;
    accent-color: var(--accent);
  }

  .remove {
    flex: none;
    width: 32px;
    height: 40px;
    padding: 0;
  }

  .remove:disabled {
    opacity: 0.35;
  }
</style>
