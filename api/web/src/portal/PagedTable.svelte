<script lang="ts" generics="T">
  // The loaded pages of a list, as a table.
  import type { ComponentProps, Snippet } from 'svelte';

  import type { Paged } from './paged.svelte';
  import PagedView from './PagedView.svelte';
  import Table from './Table.svelte';

  let { list, empty, ...table }: { list: Paged<T>; empty: Snippet } & Omit<ComponentProps<typeof Table<T>>, 'rows'> =
    $props();
</script>

<PagedView {list} {empty}>
  {#snippet children(rows)}<Table {...table} {rows} />{/snippet}
</PagedView>
