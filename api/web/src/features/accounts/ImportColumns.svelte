<script lang="ts">
  // What each column of an imported file contains. The administrator can correct it.
  import type { ImportColumn, ImportField } from '@plenary/client';

  import { invitationsText, usersText } from './en-portal';

  interface Props {
    columns: readonly ImportColumn[];
    /** The administrator's choice for all columns, once they have changed one. */
    chosen: readonly ImportField[] | undefined;
    onchange: (fields: ImportField[]) => void;
  }

  let { columns, chosen, onchange }: Props = $props();

  /** Exports of user directories have dozens of columns. Above this number, the unused ones are hidden at first. */
  const MAX_SHOWN = 8;

  const words = invitationsText.import;
  const { email, name, role } = usersText.columns;
  const LABELS: Record<ImportField, string> = { email, name, role, ...words.fields };
  const OPTIONS: ImportField[] = ['email', 'name', 'first_name', 'last_name', 'role', 'status', 'ignored'];

  let isExpanded = $state(false);
  /** These stay visible, so that a field doesn't vanish while it has the focus. */
  let changed = $state.raw<number[]>([]);

  const all = $derived(columns.map(({ label, field }, at) => ({ at, label, field: chosen?.[at] ?? field })));
  const filled = $derived(all.filter(({ label }) => label !== ''));
  const shown = $derived(
    isExpanded || filled.length <= MAX_SHOWN
      ? filled
      : filled.filter(({ at, field }) => field !== 'ignored' || changed.includes(at)),
  );

  function change(at: number, field: ImportField): void {
    changed = [...changed, at];
    onchange(all.map((column) => (column.at === at ? field : column.field)));
  }
</script>

<fieldset data-testid="import-columns">
  <legend>{words.columns}</legend>
  <div>
    {#each shown as { at, label, field } (at)}
      <label class="field">
        <span title={label}><bdi>{label}</bdi></span>
        <select data-testid="import-column-{at}" bind:value={() => field, (value) => change(at, value)}>
          {#each OPTIONS as option (option)}<option value={option}>{LABELS[option]}</option>{/each}
        </select>
      </label>
    {/each}
  </div>
  {#if filled.length > MAX_SHOWN}
    <button
      type="button"
      class="button plain small"
      aria-expanded={isExpanded}
      data-testid="all-columns"
      onclick={() => (isExpanded = !isExpanded)}
    >
      {words.unusedColumns}
    </button>
  {/if}
</fieldset>

<style>
  fieldset {
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }

  legend {
    padding: 0 0 0.4rem;
    font-weight: 600;
  }

  div {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(11rem, 1fr));
    gap: 0.6rem;
  }

  span {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }

  button {
    margin-top: 0.6rem;
  }
</style>
