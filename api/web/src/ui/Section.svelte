<script lang="ts">
  // A part of a panel that can be collapsed.
  import type { Snippet } from 'svelte';

  import Icon from './Icon.svelte';

  interface Props {
    title: string;
    testid: string;
    open?: boolean;
    children: Snippet;
  }

  let { title, testid, open = true, children }: Props = $props();
</script>

<details {open} data-testid={testid}>
  <!-- prettier-ignore -->
  <summary class="flex-row quiet hover-fill"><h3>{title}</h3><Icon name="next" size={18} /></summary>
  {@render children()}
</details>

<style>
  details {
    border-top: 1px solid var(--line);
  }

  summary {
    justify-content: space-between;
    min-height: 44px;
    padding: 0 1rem;
    cursor: pointer;
    list-style: none;
  }

  summary::-webkit-details-marker {
    display: none;
  }

  h3 {
    margin: 0;
    font-size: 0.86rem;
    font-weight: 600;
  }

  summary :global(svg) {
    transition: transform 120ms ease;
  }

  details[open] > summary :global(svg) {
    transform: rotate(90deg);
  }
</style>
