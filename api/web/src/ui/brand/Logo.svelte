<script lang="ts">
  // The tenant's logo and name.
  import { isInApplication } from '../../rest/join-link';
  import { ROOT } from '../../rest/link';
  import { brand } from './brand.svelte';
  import BrandMark from './BrandMark.svelte';

  /** The logo is no link while the user joins or is in a call, because following it would end the call. */
  let { isLink = true }: { isLink?: boolean } = $props();
</script>

{#if isLink && !isInApplication()}
  <a href={ROOT} data-testid="logo"><BrandMark name={brand.name} logo={brand.logo} /></a>
{:else}
  <BrandMark name={brand.name} logo={brand.logo} />
{/if}

<style>
  a {
    display: flex;
    width: fit-content;
    min-width: 0;
    max-width: 100%;
    border-radius: var(--radius-s);
    color: inherit;
    text-decoration: none;
  }
</style>
