<script lang="ts">
  // Asks for consent to be in a running stream before the user joins. Without an answer here, the call asks.
  import type { StreamState } from './streams.svelte';
  import { texts } from './texts';

  let { liveStream }: { liveStream: StreamState } = $props();

  const words = texts.consent;
  let choice = $state<boolean | undefined>();

  $effect(() => liveStream.prepareAnswer(choice));
</script>

<fieldset class="outlined" data-testid="stream-choice">
  <legend>{words.question}</legend>
  <label class="control-label">
    <input
      type="radio"
      class="checkbox"
      value={true}
      data-testid="prejoin-stream-agree"
      bind:group={choice}
      name="stream"
    />
    {words.agree}
  </label>
  <label class="control-label">
    <input
      type="radio"
      class="checkbox"
      value={false}
      data-testid="prejoin-stream-decline"
      bind:group={choice}
      name="stream"
    />
    {words.decline}
  </label>
  <p class="panel-hint">{words.hint}</p>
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
    font-weight: 600;
  }

  label {
    cursor: pointer;
  }
</style>
