<script lang="ts">
  // The link that leads away from a meeting: to the home page, or back to the application that the user came from.
  import { isInApplication, linkSession } from '../../rest/join-link';
  import { ROOT } from '../../rest/link';
  import { text } from '../../text';
  import { embeddingText } from './en';

  let { home = text.app.home, plain = false }: { home?: string; plain?: boolean } = $props();
</script>

{#if linkSession?.returnUrl}
  <a class="button" class:plain href={linkSession.returnUrl} target="_top" data-testid="return">{embeddingText.back}</a>
{:else if !isInApplication()}
  <a class="button" class:plain href={ROOT}>{home}</a>
{/if}
