<script lang="ts">
  // An entry of a list. Its title links to its page, and the whole row is the target of that link.
  import type { Snippet } from 'svelte';

  interface Props {
    title: string;
    href: string;
    /** The short facts below the title. Missing ones are left out. */
    facts: readonly (string | false | undefined)[];
    testid: string;
    /** A time or an icon before the title. */
    lead?: Snippet | undefined;
    /** Badges and buttons after the title. */
    children?: Snippet;
  }

  let { title, href, facts, testid, lead, children }: Props = $props();
</script>

<li class="flex-row" data-testid={testid}>
  {#if lead}<div class="lead">{@render lead()}</div>{/if}
  <div class="content wrap-row flex-fill">
    <div class="text">
      <a {href} dir="auto" data-testid="open">{title}</a>
      <p class="quiet">{facts.filter(Boolean).join(' · ')}</p>
    </div>
    <div class="actions flex-row">{@render children?.()}</div>
  </div>
</li>

<style>
  li {
    position: relative;
    gap: 0.9rem;
    margin-inline: -0.6rem;
    padding: 0.55rem 0.6rem;
    border-radius: var(--radius-s);
  }

  li:hover {
    background: var(--ground);
  }

  .lead {
    flex: none;
  }

  .content {
    gap: 0.3rem 0.75rem;
  }

  .text {
    flex: 1 1 10rem;
    min-width: 0;
    overflow-wrap: anywhere;
  }

  a {
    color: inherit;
    font-weight: 600;
    text-decoration: none;
  }

  a::after {
    position: absolute;
    inset: 0;
    content: '';
  }

  a:hover {
    text-decoration: underline;
  }

  p {
    font-size: 0.875rem;
  }

  .actions {
    position: relative;
    gap: 0.5rem;
  }

  .actions:not(:has(*)) {
    display: none;
  }
</style>
