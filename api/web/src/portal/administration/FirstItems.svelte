<script lang="ts" generics="T">
  // Shows the beginning of a long list that is loaded completely, and a button for more.
  import type { Snippet } from 'svelte';

  import { portalText } from '../../text/portal';

  let { items, children }: { items: readonly T[]; children: Snippet<[readonly T[]]> } = $props();

  const STEP = 25;
  let count = $state(STEP);
</script>

{@render children(items.slice(0, count))}
{#if items.length > count}
  <button type="button" class="button plain small" data-testid="show-more" onclick={() => (count += STEP)}>
    {portalText.portal.showMore}
  </button>
{/if}

<style>
  button {
    justify-self: center;
  }
</style>
