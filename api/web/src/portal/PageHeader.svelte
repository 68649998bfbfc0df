<script lang="ts">
  // A page's heading, with its main actions.
  import type { Snippet } from 'svelte';

  let { title, description, children }: { title: string; description?: string; children?: Snippet } = $props();
</script>

<div class="header wrap-row">
  <div class="text">
    <h1><bdi>{title}</bdi></h1>
    {#if description}<p class="quiet">{description}</p>{/if}
  </div>
  {#if children}<div class="control-row">{@render children()}</div>{/if}
</div>

<style>
  .header {
    gap: 0.75rem 1.5rem;
  }

  .text {
    display: grid;
    flex: 1 1 18rem;
    gap: 0.3rem;
    min-width: 0;
    overflow-wrap: anywhere;
  }

  h1 {
    font-size: clamp(1.4rem, 1.2rem + 0.9vw, 1.8rem);
  }

  p {
    max-width: 46rem;
  }
</style>
