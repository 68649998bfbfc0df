<script lang="ts">
  // The footer with the tenant's legal pages. They open in a new tab, so that nobody loses their place in a meeting.
  import { brand } from './brand.svelte';
</script>

{#if brand.links.length > 0}
  <footer data-testid="legal-links">
    {#each brand.links as link (link)}<a href={link.url} target="_blank" rel="noopener">{link.label}</a>{/each}
  </footer>
{/if}

<style>
  footer {
    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 0 1.5rem;
    padding: 0.75rem 1rem;
    font-size: 0.875rem;
  }

  a {
    padding: 0.4rem 0;
    color: var(--quiet);
    overflow-wrap: anywhere;
  }
</style>
