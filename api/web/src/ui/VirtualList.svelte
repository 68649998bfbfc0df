<script lang="ts" generics="Item">
  // A list with a fixed row height that renders only the visible rows.
  import type { Snippet } from 'svelte';

  import { rowsInView } from './rows-in-view';

  interface Props {
    items: readonly Item[];
    key: (item: Item) => string;
    /** The row height in rem, so that rows grow with the text size. */
    rowHeight: number;
    label: string;
    testid: string;
    row: Snippet<[Item]>;
    onscroll?: () => void;
  }

  let { items, key, rowHeight, label, testid, row, onscroll }: Props = $props();

  let list: HTMLOListElement | undefined = $state();
  let view = $state.raw({ top: 0, height: 0 });
  /** The size of 1 rem in pixels. */
  let rem = $state(16);
  /** The focused row is always rendered, so that it keeps the focus. */
  let focused = $state<string | undefined>();

  const rows = $derived.by(() => {
    const { first, end } = rowsInView(view, rowHeight * rem, items.length);
    const indexes = Array.from({ length: end - first }, (_, index) => first + index);
    const other = focused === undefined ? -1 : items.findIndex((item) => key(item) === focused);
    if (other >= end) indexes.push(other);
    else if (other >= 0 && other < first) indexes.unshift(other);
    return indexes.flatMap((index) => {
      const item = items[index];
      return item === undefined ? [] : [{ item, index, key: key(item) }];
    });
  });

  $effect(() => {
    const element = list;
    if (element === undefined) return;
    const scroller = scrollerOf(element);
    const measure = (): void => {
      const frame = scroller.getBoundingClientRect();
      view = { top: frame.top - element.getBoundingClientRect().top, height: frame.height };
      rem = parseFloat(getComputedStyle(document.documentElement).fontSize);
    };
    // Measure again on resize, because the content above the list can change in height.
    const observer = new ResizeObserver(measure);
    for (const one of [scroller, ...scroller.children]) observer.observe(one);
    const scrolled = (): void => {
      measure();
      onscroll?.();
    };
    scroller.addEventListener('scroll', scrolled, { passive: true });
    measure();
    return () => {
      observer.disconnect();
      scroller.removeEventListener('scroll', scrolled);
    };
  });

  function scrollerOf(element: Element): Element {
    const parent = element.parentElement;
    if (parent === null) return element;
    return ['auto', 'scroll'].includes(getComputedStyle(parent).overflowY) ? parent : scrollerOf(parent);
  }
</script>

<ol
  class="bare-list"
  bind:this={list}
  aria-label={label}
  data-testid={testid}
  style:height="{items.length * rowHeight}rem"
>
  {#each rows as { item, index, key } (key)}
    <li
      aria-setsize={items.length}
      aria-posinset={index + 1}
      style:top="{index * rowHeight}rem"
      style:height="{rowHeight}rem"
      onfocusin={() => (focused = key)}
      onfocusout={() => (focused = undefined)}
    >
      {@render row(item)}
    </li>
  {/each}
</ol>

<style>
  ol {
    position: relative;
  }

  li {
    position: absolute;
    inset-inline: 0;
  }

  /* Inset the outline: the list and its rows are as wide as the panel, which would clip it. */
  ol:focus-visible,
  li:focus-visible {
    outline-offset: -3px;
  }
</style>
