<script lang="ts">
  // Says that a list is empty, and what would fill it.
  import type { Snippet } from 'svelte';

  import Icon from '../ui/Icon.svelte';
  import type { IconName } from '../ui/icons';

  let { icon, title, hint, children }: { icon: IconName; title: string; hint?: string; children?: Snippet } = $props();
</script>

<div class="empty" data-testid="empty">
  <span class="icon centred"><Icon name={icon} /></span>
  <p class="title">{title}</p>
  {#if hint}<p class="quiet">{hint}</p>{/if}
  {#if children}<div class="control-row">{@render children()}</div>{/if}
</div>

<style>
  .empty {
    display: grid;
    justify-items: center;
    gap: 0.3rem;
    padding: 1.5rem 0.5rem;
    text-align: center;
    overflow-wrap: anywhere;
  }

  .icon {
    width: 52px;
    height: 52px;
    margin-bottom: 0.4rem;
    border-radius: 50%;
    background: var(--sunken);
    color: var(--quiet);
  }

  .title {
    font-weight: 600;
  }

  .quiet {
    max-width: 28rem;
    font-size: 0.92rem;
  }

  .control-row {
    justify-content: center;
    margin-top: 0.6rem;
  }
</style>
