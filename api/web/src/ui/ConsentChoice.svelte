<script lang="ts">
  // A question of consent on the page before a call. Neither answer is preselected.
  import type { Snippet } from 'svelte';

  interface Props {
    question: string;
    words: { agree: string; decline: string };
    choice: boolean | undefined;
    /** The name of the radio group, and the prefix of its buttons' test ids. */
    name: string;
    testid: string;
    onchoose: (agrees: boolean) => void;
    /** The explanation below the answers. */
    children: Snippet;
  }

  let { question, words, choice, name, testid, onchoose, children }: Props = $props();
</script>

<fieldset class="outlined" data-testid={testid}>
  <legend>{question}</legend>
  {#each ['agree', 'decline'] as const as answer (answer)}
    {@const agrees = answer === 'agree'}
    <label class="control-label">
      <input
        type="radio"
        class="checkbox"
        {name}
        checked={choice === agrees}
        data-testid="{name}-{answer}"
        onchange={() => onchoose(agrees)}
      />{words[answer]}
    </label>
  {/each}
  {@render children()}
</fieldset>

<style>
  fieldset {
    min-width: 0;
    margin: 0;
    padding: 0.4rem 1rem 0.8rem;
  }

  legend {
    padding: 0 0.4rem;
    margin-inline-start: -0.4rem;
    color: var(--danger);
    font-weight: 600;
  }

  label {
    cursor: pointer;
  }
</style>
