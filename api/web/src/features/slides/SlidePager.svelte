<script lang="ts">
  // The number of a page, and the controls that lead to other pages.
  import IconButton from '../../ui/IconButton.svelte';
  import { slideTexts } from './texts.svelte';

  interface Props {
    page: number;
    pages: number;
    /** The pages that the user can turn to, in ascending order. Without any, only the number is shown. */
    available: readonly number[];
    onturn: (page: number) => void;
  }

  let { page, pages, available, onturn }: Props = $props();

  const words = $derived(slideTexts.slides);
  const previous = $derived(available.findLast((one) => one < page));
  const next = $derived(available.find((one) => one > page));

  function onchange({ currentTarget: field }: { currentTarget: HTMLInputElement }): void {
    // A page that is not available is ignored rather than rounded, because showing a page reveals it.
    if (available.includes(field.valueAsNumber)) onturn(field.valueAsNumber);
    else field.value = String(page);
  }
</script>

<!-- `aria-disabled` lets a button keep the focus on the first and the last page. -->
{#snippet step(icon: 'back' | 'next', label: string, testid: string, to: number | undefined)}
  <IconButton {icon} {label} {testid} aria-disabled={to === undefined} onclick={() => to !== undefined && onturn(to)} />
{/snippet}

<div class="flex-row">
  {#if available.length === 0}
    <span dir="ltr" aria-hidden="true" data-testid="slide-position">{page} / {pages}</span>
  {:else}
    {@render step('back', words.previous, 'slide-previous', previous)}
    <span class="flex-row" dir="ltr">
      <input
        type="number"
        min="1"
        max={pages}
        value={page}
        aria-label={words.goTo}
        data-testid="slide-number"
        {onchange}
      />
      / {pages}
    </span>
    {@render step('next', words.next, 'slide-next', next)}
  {/if}
</div>

<style>
  div {
    flex: none;
    flex-direction: var(--pager-direction, row);
  }

  div :global([aria-disabled='true']) {
    opacity: 0.5;
  }

  span {
    gap: 0.3rem;
    padding-inline: 0.2rem;
    font-size: 0.86rem;
    font-variant-numeric: tabular-nums;
    white-space: nowrap;
  }

  input {
    width: 2.6rem;
    height: 32px;
    padding: 0;
    border: 1px solid var(--quiet);
    border-radius: var(--radius-s);
    background: none;
    color: inherit;
    font: inherit;
    text-align: center;
    appearance: textfield;
  }

  input::-webkit-inner-spin-button {
    appearance: none;
  }
</style>
