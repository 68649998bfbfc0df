<script lang="ts">
  // A box around one part of a page.
  import type { Snippet } from 'svelte';

  interface Props {
    title?: string;
    description?: string;
    testid?: string;
    /** Buttons beside the title. */
    actions?: Snippet;
    children: Snippet;
  }

  let { title, description, testid, actions, children }: Props = $props();
</script>

<section class="outlined stack" data-testid={testid}>
  {#if title !== undefined}
    <div class="header wrap-row">
      <div class="text">
        <h2>{title}</h2>
        {#if description}<p class="quiet">{description}</p>{/if}
      </div>
      {#if actions}<div class="control-row">{@render actions()}</div>{/if}
    </div>
  {/if}
  {@render children()}
</section>

<style>
  section {
    padding: clamp(1rem, 2.4vw, 1.4rem);
  }

  .header {
    gap: 0.5rem 1rem;
  }

  .text {
    flex: 1 1 9rem;
    min-width: 0;
    overflow-wrap: anywhere;
  }

  h2 {
    font-size: 1.1rem;
    font-weight: 650;
  }

  p {
    font-size: 0.92rem;
  }
</style>
