<script lang="ts">
  // A listbox option. A text field keeps the focus and handles the keys.
  import type { Snippet } from 'svelte';

  interface Props {
    /** The text field refers to this id with `aria-activedescendant`. */
    id: string;
    isCurrent: boolean;
    onchoose: () => void;
    children: Snippet;
  }

  let { id, isCurrent, onchoose, children }: Props = $props();

  let option: HTMLLIElement | undefined = $state();
  $effect(() => {
    if (isCurrent) option?.scrollIntoView({ block: 'nearest' });
  });
</script>

<!-- svelte-ignore a11y_click_events_have_key_events -->
<li {id} role="option" aria-selected={isCurrent} bind:this={option} onclick={onchoose}>{@render children()}</li>

<style>
  li {
    display: flex;
    align-items: center;
    gap: 0.5rem;
    min-height: 44px;
    padding: 0.2rem 0.5rem;
    border-radius: var(--radius-s);
    overflow-wrap: anywhere;
    cursor: pointer;
  }

  li[aria-selected='true'],
  li:hover {
    background: var(--sunken);
  }

  li[aria-selected='true'] {
    box-shadow: inset calc(3px * var(--forward)) 0 var(--accent);
  }
</style>
