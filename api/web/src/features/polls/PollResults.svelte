<script lang="ts">
  // The results of a poll, as bars with numbers, so that no information depends on colour alone.
  import type { PollInfo } from '@plenary/client';

  import Icon from '../../ui/Icon.svelte';
  import { pollsText } from './en';
  import { resultsOf } from './presentation';

  let { poll }: { poll: PollInfo } = $props();

  const results = $derived(resultsOf(poll));
  const voters = $derived(poll.results?.voters ?? 0);
  const correct = $derived(poll.results?.correct);
  /** The server withholds results while there are too few voters to keep them anonymous. */
  const isWithheld = $derived(poll.results?.votes.length === 0);
</script>

{#if isWithheld}
  <p class="quiet" data-testid="withheld">{pollsText.withheld}</p>
{:else}
  <ul class="bare-list small-stack" data-testid="results">
    {#each results as option, index (index)}
      <li>
        <div class="option">
          <span class="text" dir="auto">{option.text}</span>
          {#if option.correct}<span class="mark correct"><Icon name="check" size={16} />{pollsText.correct}</span>{/if}
          {#if option.chosen}<span class="mark">{pollsText.yours}</span>{/if}
        </div>
        <div class="bar" aria-hidden="true">
          <div class:correct={option.correct} style:width="{option.percent}%"></div>
        </div>
        <span class="number quiet" data-testid="result">
          {poll.kind === 'ranking'
            ? voters > 0
              ? pollsText.place(option.value)
              : ''
            : pollsText.result(option.value, option.percent)}
        </span>
      </li>
    {/each}
  </ul>
{/if}
<p class="quiet" data-testid="voters">
  {pollsText.voters(voters)}{correct === undefined ? '' : ` · ${pollsText.correctVoters(correct)}`}
</p>

<style>
  .option {
    display: flex;
    flex-wrap: wrap;
    align-items: baseline;
    gap: 0.1rem 0.5rem;
  }

  .text {
    min-width: 0;
    overflow-wrap: anywhere;
  }

  .mark {
    display: inline-flex;
    align-items: center;
    gap: 0.15rem;
    align-self: center;
    font-size: 0.8rem;
    font-weight: 650;
  }

  .mark.correct {
    color: var(--good);
  }

  .bar {
    height: 10px;
    margin: 0.25rem 0 0.1rem;
    border-radius: 5px;
    background: var(--sunken);
    overflow: hidden;
  }

  .bar div {
    height: 100%;
    border-radius: 5px;
    background: var(--accent);
    transition: width 300ms ease;
  }

  .bar .correct {
    background: var(--good);
  }

  .number,
  p {
    font-size: 0.88rem;
    font-variant-numeric: tabular-nums;
  }
</style>
