<script lang="ts">
  // The form in which people vote.
  import type { PollInfo } from '@plenary/client';

  import { text } from '../../text';
  import { pollPanelText } from './en-live';
  import MoveButtons from './MoveButtons.svelte';
  import { moved } from './presentation';

  interface Props {
    poll: PollInfo;
    /** The indexes of the chosen options. For a ranking, all indexes in ranked order. */
    chosen: readonly number[];
    onchoose: (chosen: readonly number[]) => void;
    onvote: () => void;
    /** Undefined if there is nothing to show instead of the ballot. */
    oncancel: (() => void) | undefined;
  }

  let { poll, chosen, onchoose, onvote, oncancel }: Props = $props();

  const isRanking = $derived(poll.kind === 'ranking');
  let announcement = $state('');

  const nameOf = (option: number): string => poll.options[option]?.text ?? '';

  function choose(option: number, on: boolean): void {
    if (poll.kind === 'single') onchoose([option]);
    else onchoose(on ? [...chosen, option] : chosen.filter((other) => other !== option));
  }

  function move(option: number, place: number, step: -1 | 1): void {
    onchoose(moved(chosen, place, step));
    announcement = text.activities.moved(nameOf(option), place + step + 1, chosen.length);
  }

  function submit(event: SubmitEvent): void {
    event.preventDefault();
    onvote();
  }
</script>

<form class="bare-box tight-stack" onsubmit={submit} data-testid="vote">
  <fieldset class="bare-box tight-stack" aria-label="{poll.question} {pollPanelText.how[poll.kind]}">
    <legend class="quiet">{pollPanelText.how[poll.kind]}</legend>
    {#if isRanking}
      <ol class="bare-list tight-stack">
        {#each chosen as option, place (option)}
          <li class="control-label framed">
            <span class="wrap-text"><bdi>{nameOf(option)}</bdi></span>
            <MoveButtons
              name={nameOf(option)}
              index={place}
              count={chosen.length}
              onmove={(step) => move(option, place, step)}
            />
          </li>
        {/each}
      </ol>
      <p class="visually-hidden" role="status">{announcement}</p>
    {:else}
      {#each poll.options as option, index (index)}
        <label class="control-label framed">
          <input
            type={poll.kind === 'single' ? 'radio' : 'checkbox'}
            name="choice-{poll.id}"
            checked={chosen.includes(index)}
            onchange={(event) => choose(index, event.currentTarget.checked)}
          />
          <span class="wrap-text"><bdi>{option.text}</bdi></span>
        </label>
      {/each}
    {/if}
  </fieldset>
  <div class="control-row">
    <button class="button small" data-testid="submit-vote" disabled={chosen.length === 0}>{pollPanelText.vote}</button>
    {#if oncancel}<button type="button" class="button plain small" onclick={oncancel}>
        {text.activities.cancel}
      </button>{/if}
  </div>
</form>

<style>
  .button {
    flex: 1 1 auto;
  }

  legend {
    padding: 0 0 0.3rem;
    font-size: 0.92rem;
  }

  label,
  li {
    padding: 0.3rem 0.6rem;
    cursor: pointer;
  }

  li {
    padding-block: 0.2rem;
    padding-inline: 0.6rem 0.2rem;
    cursor: default;
  }

  ol {
    counter-reset: place;
  }

  li::before {
    color: var(--quiet);
    counter-increment: place;
    content: counter(place) '.';
  }

  label:has(input:checked) {
    border-color: var(--accent);
  }

  input {
    flex: none;
    width: 20px;
    height: 20px;
    accent-color: var(--accent);
  }
</style>
