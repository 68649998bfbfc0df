<script lang="ts" generics="T">
  // A table. Where it is too narrow for its columns, each row becomes a block with labelled values.
  import type { Snippet } from 'svelte';

  interface Props {
    label: string;
    /** The column headings. The heading of a column of buttons is empty. */
    columns: readonly string[];
    rows: readonly T[];
    /** The `<td>` elements of a row. */
    row: Snippet<[T]>;
    /** Identifies a row whose cells have state of their own. By default, the row's position does. */
    key?: (row: T) => unknown;
    testid?: string;
  }

  let { label, columns, rows, row, key, testid }: Props = $props();

  function labelCells({ cells }: HTMLTableRowElement): void {
    for (const cell of cells) cell.dataset['label'] = columns[cell.cellIndex] ?? '';
  }
</script>

<div>
  <table aria-label={label} class:stacks={columns.length > 2} data-testid={testid}>
    <thead>
      <tr>
        {#each columns as column, index (index)}
          {#if column === ''}<td></td>{:else}<th class="quiet" scope="col">{column}</th>{/if}
        {/each}
      </tr>
    </thead>
    <tbody>
      {#each rows as item, index (key?.(item) ?? index)}
        <tr {@attach labelCells}>{@render row(item)}</tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
  div {
    container-type: inline-size;
  }

  table {
    width: 100%;
    border-collapse: collapse;
    font-size: 0.94rem;
    font-variant-numeric: tabular-nums;
  }

  th {
    font-size: 0.84rem;
    font-weight: 600;
    text-align: start;
  }

  th,
  tbody :global(td) {
    padding-block: 0.55rem;
    padding-inline: 0 1rem;
  }

  tbody :global(td) {
    max-width: 24rem;
    overflow-wrap: break-word;
  }

  tbody :global(td:first-child) {
    overflow-wrap: anywhere;
  }

  tbody :global(td:last-child) {
    padding-inline-end: 0;
  }

  tbody :global(td[data-label='']:last-child) {
    text-align: end;
  }

  tbody tr {
    border-top: 1px solid var(--line);
  }

  @container (max-width: 36rem) {
    .stacks thead {
      position: absolute;
      width: 1px;
      height: 1px;
      overflow: hidden;
      clip-path: inset(50%);
    }

    .stacks tbody tr {
      display: grid;
      gap: 0.2rem;
      padding: 0.7rem 0;
    }

    .stacks tbody :global(td) {
      position: relative;
      max-width: none;
      padding: 0;
      overflow-wrap: anywhere;
    }

    .stacks tbody :global(td:first-child) {
      font-weight: 600;
    }

    .stacks tbody :global(td:empty) {
      display: none;
    }

    .stacks tbody :global(td[data-label='']:last-child) {
      text-align: start;
    }

    .stacks tbody :global(td:not(:first-child, [data-label=''])) {
      padding-inline-start: 42%;
    }

    .stacks tbody :global(td:not(:first-child, [data-label=''])::before) {
      content: attr(data-label);
      position: absolute;
      inset-inline-start: 0;
      width: 40%;
      overflow: hidden;
      color: var(--quiet);
      text-overflow: ellipsis;
      white-space: nowrap;
    }
  }
</style>
