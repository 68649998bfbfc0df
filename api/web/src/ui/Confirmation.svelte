<script lang="ts">
  // Asks for confirmation of an irreversible action. It replaces the pressed button and takes its focus.
  import { onMount } from 'svelte';

  import { text } from '../text';

  interface Props {
    question: string;
    /** The label of the confirming button. */
    confirm: string;
    /** The label of the cancel button. */
    cancel?: string;
    testid: string;
    onconfirm: () => void;
    oncancel: () => void;
  }

  let { question, confirm, cancel = text.controls.cancel, testid, onconfirm, oncancel }: Props = $props();

  const id = $props.id();
  let first: HTMLButtonElement | undefined = $state();
  onMount(() => first?.focus());
</script>

<div class="wrap-row">
  <span id="question-{id}">{question}</span>
  <button
    type="button"
    class="button small danger"
    aria-describedby="question-{id}"
    data-testid={testid}
    bind:this={first}
    onclick={onconfirm}
  >
    {confirm}
  </button>
  <button type="button" class="button plain small" onclick={oncancel}>{cancel}</button>
</div>

<style>
  div {
    gap: 0.4rem;
  }
</style>
