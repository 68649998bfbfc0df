<script lang="ts">
  // A small page in one theme, whichever theme the reader has.
  import type { LegalLink } from '@plenary/client';

  import BrandMark from '../../ui/brand/BrandMark.svelte';
  import { accentsOf, type Theme } from '../../ui/brand/colours';
  import { brandingText } from './en-portal';

  interface Props {
    theme: Theme;
    name: string;
    logo: string | undefined;
    colour: string;
    links: LegalLink[];
  }

  let { theme, name, logo, colour, links }: Props = $props();

  const { sample, themes } = brandingText;
</script>

<div
  class="page keeps-colours {theme}"
  role="img"
  aria-label={themes[theme]}
  style:--accent={accentsOf(colour, theme).accent}
>
  <BrandMark {name} {logo} />
  <strong>{sample.title}</strong>
  <span class="link">{sample.link}</span>
  <span class="filled">{sample.button}</span>
  <div class="links">
    {#each links as link (link)}<span>{link.label}</span>{/each}
  </div>
</div>

<style>
  /* The colours are those of `tokens.css`. */
  .light {
    --ground: #f5f6f8;
    --text: #171a20;
    --quiet: #59616f;
    --on-accent: #ffffff;
    --logo-ground: transparent;
  }

  .dark {
    --ground: #101216;
    --text: #eef0f4;
    --quiet: #a2aab8;
    --on-accent: #0d1530;
    --logo-ground: #ffffff;
  }

  .page {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: 0.5rem;
    padding: 1rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-m);
    background: var(--ground);
    color: var(--text);
  }

  strong {
    margin-top: 0.5rem;
    font-size: 1.25rem;
  }

  .link {
    color: var(--accent);
    text-decoration: underline;
  }

  .filled {
    padding: 0.5rem;
    border-radius: var(--radius-s);
    background: var(--accent);
    color: var(--on-accent);
    font-weight: 600;
    text-align: center;
  }

  .links {
    display: flex;
    flex-wrap: wrap;
    justify-content: center;
    gap: 0 1rem;
    color: var(--quiet);
    font-size: 0.8rem;
    overflow-wrap: anywhere;
    text-decoration: underline;
  }
</style>
