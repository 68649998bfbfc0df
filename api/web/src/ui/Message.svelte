<script lang="ts">
  // A page with a short message, and links or buttons to continue.
  import { onMount, type Snippet } from 'svelte';

  import { announce } from './announce';
  import { brand } from './brand/brand.svelte';
  import LegalLinks from './brand/LegalLinks.svelte';
  import Logo from './brand/Logo.svelte';

  let { title, details = '', children }: { title: string; details?: string; children?: Snippet } = $props();

  let heading: HTMLElement | undefined = $state();
  // The previously focused element is gone. Orca then doesn't speak the new focus either.
  onMount(() => {
    heading?.focus();
    announce(title);
  });
</script>

<svelte:head><title>{brand.title(title)}</title></svelte:head>

<div class="page one-column">
  <header><Logo /></header>
  <main>
    <h1 bind:this={heading} tabindex="-1">{title}</h1>
    {#if details !== ''}<p class="quiet">{details}</p>{/if}
    <div class="actions">{@render children?.()}</div>
  </main>
  <LegalLinks />
</div>

<style>
  .page {
    grid-template-rows: auto 1fr auto;
    min-height: 100%;
    padding: 1.5rem clamp(1.25rem, 4vw, 3rem);
  }

  main {
    display: grid;
    align-self: center;
    justify-items: center;
    gap: 0.9rem;
    padding: 2rem 0 12vh;
    text-align: center;
  }

  h1 {
    outline: none;
    overflow-wrap: anywhere;
  }

  p {
    max-width: 34rem;
  }

  .actions {
    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 0.75rem;
    margin-top: 0.9rem;
  }
</style>
