<script lang="ts" generics="Value extends string">
  // A choice between a few options, each of which needs an explanation.
  interface Props {
    /** The name of the group in its form. With an option's value, it is also that option's test id. */
    name: string;
    label: string;
    options: readonly { value: Value; name: string; hint: string; disabled?: boolean }[];
    chosen: Value | undefined;
    onchoose: (value: Value) => void;
  }

  let { name, label, options, chosen, onchoose }: Props = $props();
</script>

<div role="radiogroup" aria-label={label}>
  {#each options as option (option.value)}
    <label class="framed">
      <input
        type="radio"
        class="checkbox"
        {name}
        checked={option.value === chosen}
        disabled={option.disabled}
        data-testid="{name}-{option.value}"
        onchange={() => onchoose(option.value)}
      />
      <strong>{option.name}</strong>
      <span class="field-hint">{option.hint}</span>
    </label>
  {/each}
</div>

<style>
  div {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(10.5rem, 100%), 1fr));
    gap: 0.75rem;
  }

  label {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    align-content: start;
    align-items: center;
    gap: 0.15rem 0.6rem;
    padding: 0.8rem 0.9rem;
    cursor: pointer;
  }

  label:has(:checked) {
    border-color: var(--accent);
    box-shadow: inset 0 0 0 1px var(--accent);
  }

  label:has(:disabled) {
    background: var(--sunken);
    cursor: not-allowed;
  }

  span {
    grid-column: 2;
  }
</style>
