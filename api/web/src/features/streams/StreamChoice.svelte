<script lang="ts">
  // Asks for consent to be in a running stream before the user joins. Without an answer here, the call asks.
  import ConsentChoice from '../../ui/ConsentChoice.svelte';
  import type { StreamState } from './streams.svelte';
  import { texts } from './texts';

  let { liveStream }: { liveStream: StreamState } = $props();

  const words = texts.consent;
  let choice = $state<boolean | undefined>();

  $effect(() => liveStream.prepareAnswer(choice));
</script>

<ConsentChoice
  question={words.question}
  {words}
  {choice}
  name="prejoin-stream"
  testid="stream-choice"
  onchoose={(agrees) => (choice = agrees)}
>
  <p class="panel-hint">{words.hint}</p>
</ConsentChoice>
