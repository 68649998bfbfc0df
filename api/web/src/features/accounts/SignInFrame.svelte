<script lang="ts">
  // The frame of the pages on which nobody is signed in yet.
  import type { Snippet } from 'svelte';

  import '../../portal/portal.css';
  import { brand } from '../../ui/brand/brand.svelte';
  import LegalLinks from '../../ui/brand/LegalLinks.svelte';
  import Logo from '../../ui/brand/Logo.svelte';
  import Icon from '../../ui/Icon.svelte';

  interface Props {
    title: string;
    description?: string | undefined;
    back: { href: string; label: string; onclick?: () => void };
    children: Snippet;
  }

  let { title, description, back, children }: Props = $props();
</script>

<svelte:head><title>{brand.title(title)}</title></svelte:head>

<div class="page page-frame">
  <header><Logo /></header>
  <main class="stack">
    <div class="intro small-stack" aria-live="polite">
      <h1>{title}</h1>
      {#if description}<p class="quiet" data-testid="description">{description}</p>{/if}
    </div>
    {@render children()}
    <a href={back.href} onclick={back.onclick} data-testid="back"><Icon name="back" size={18} />{back.label}</a>
  </main>
  <LegalLinks />
</div>

<style>
  main {
    align-self: center;
    width: 100%;
    max-width: 26rem;
    margin: 0 auto;
    padding: 2.5rem 0 8vh;
    overflow-wrap: anywhere;
  }

  .intro {
    margin-bottom: 0.6rem;
  }

  a {
    display: flex;
    gap: 0.4rem;
    align-items: center;
    justify-self: start;
    min-height: 44px;
    color: var(--quiet);
    text-decoration: none;
  }

  a:hover {
    color: var(--text);
    text-decoration: underline;
  }
</style>
