<script lang="ts">
  // Says why a part of a page couldn't be loaded.
  import { errorMessage } from '../rest/errors';
  import { portalText } from '../text/portal';
  import Icon from '../ui/Icon.svelte';

  let { error, onretry }: { error: unknown; onretry: () => void } = $props();
</script>

<div class="wrap-row" data-testid="failure">
  <Icon name="warning" size={20} />
  <p class="wrap-text" role="alert">{errorMessage(error)}</p>
  <button type="button" class="button plain small" onclick={onretry}>{portalText.portal.tryAgain}</button>
</div>

<style>
  div {
    gap: 0.5rem 0.75rem;
    padding: 0.6rem 0.9rem;
    border-radius: var(--radius-m);
    background: var(--danger-soft);
  }

  p {
    flex-basis: 12rem;
  }
</style>
