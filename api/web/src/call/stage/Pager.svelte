<script lang="ts">
  // The buttons that switch between pages of tiles.
  import { tick } from 'svelte';

  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import Tooltip from '../../ui/Tooltip.svelte';

  let { page, pages, onpage }: { page: number; pages: number; onpage: (page: number) => void } = $props();

  let back: HTMLButtonElement | undefined = $state();
  let next: HTMLButtonElement | undefined = $state();
  /** Set only by the buttons, since the number of pages changes whenever people come and go. */
  let announcement = $state('');

  async function turn(step: -1 | 1): Promise<void> {
    onpage(page + step);
    await tick();
    announcement = text.controls.page(page + 1, pages);
    // If the pressed button is now disabled (on the first or last page), move the focus to the other button.
    const [same, other] = step === -1 ? [back, next] : [next, back];
    if (same?.disabled === true) other?.focus();
  }
</script>

<nav class="flex-row quiet" aria-label={text.controls.pages}>
  <button
    type="button"
    class="icon-button"
    aria-label={text.controls.previousPage}
    disabled={page === 0}
    data-testid="page-back"
    bind:this={back}
    onclick={() => void turn(-1)}
  >
    <Icon name="back" size={20} />
  </button>
  <span class="people"><Icon name="people" size={18} /></span>
  <span>{text.controls.page(page + 1, pages)}</span>
  <span class="visually-hidden" role="status">{announcement}</span>
  <button
    type="button"
    class="icon-button"
    aria-label={text.controls.nextPage}
    disabled={page === pages - 1}
    data-testid="page-next"
    bind:this={next}
    onclick={() => void turn(1)}
  >
    <Icon name="next" size={20} />
  </button>
  {#if back}<Tooltip anchor={back} label={text.controls.previousPage} />{/if}
  {#if next}<Tooltip anchor={next} label={text.controls.nextPage} />{/if}
</nav>

<style>
  nav {
    gap: 0.3rem;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }

  button {
    flex: initial;
    border-radius: 50%;
  }

  button:hover:enabled {
    background: var(--sunken);
  }

  button:disabled {
    opacity: 0.4;
  }

  .people {
    display: none;
  }

  /* On a phone, the pager is centred below the slides, and would seem to turn them. */
  @media (max-width: 560px) {
    .people {
      display: flex;
    }
  }
</style>
