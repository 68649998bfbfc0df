<script lang="ts">
  // The buttons that switch between pages of tiles.
  import { tick } from 'svelte';

  import { peopleText } from '../../features/participants/en';
  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';
  import Tooltip from '../../ui/Tooltip.svelte';

  let { page, pages, onpage }: { page: number; pages: number; onpage: (page: number) => void } = $props();

  const place = $derived(page / (pages - 1));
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
  <!-- A line shows the position, since "1 / 12" below a slide would seem to count its pages. -->
  <span
    class="people flex-row"
    style:--place="{100 * (document.dir === 'rtl' ? 1 - place : place)}%"
    style:--share="{100 / pages}%"
  >
    <Icon name="people" size={18} /><span class="truncate">{peopleText.title}</span>
  </span>
  <span class="visually-hidden">{text.controls.page(page + 1, pages)}</span>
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
    min-width: 0;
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
    gap: 0.3rem;
    min-width: 0;
    padding-block: 0.3rem;
    background:
      linear-gradient(currentcolor 0 0) var(--place) 100% / max(8px, var(--share)) 2px no-repeat,
      linear-gradient(var(--line) 0 0) 0 100% / 100% 2px no-repeat;
    font-size: 0.86rem;
  }
</style>
