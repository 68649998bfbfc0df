<script lang="ts">
  // A setting that is on or off.
  interface Props {
    label: string;
    /** An explanation below the label. */
    hint?: string;
    on: boolean;
    /** The user may not change the setting. It stays focusable, so that screen readers find the hint. */
    isFixed?: boolean;
    testid: string;
    /** Returns whether the change succeeded. */
    onchange: (on: boolean) => Promise<boolean>;
  }

  let { label, hint, on, isFixed = false, testid, onchange }: Props = $props();

  const id = $props.id();

  async function change(event: Event & { currentTarget: HTMLInputElement }): Promise<void> {
    const input = event.currentTarget;
    if (isFixed || !(await onchange(input.checked))) input.checked = on;
  }
</script>

<label class="flex-row">
  <span>
    <span id="label-{id}">{label}</span>
    {#if hint !== undefined}<small class="quiet" id="hint-{id}">{hint}</small>{/if}
  </span>
  <input
    type="checkbox"
    role="switch"
    checked={on}
    aria-labelledby="label-{id}"
    aria-describedby={hint === undefined ? undefined : `hint-${id}`}
    aria-disabled={isFixed || undefined}
    data-testid={testid}
    onchange={(event) => void change(event)}
  />
</label>

<style>
  label {
    justify-content: space-between;
    gap: 0.8rem;
    min-height: 40px;
    cursor: pointer;
  }

  /* Keeps a label of two lines apart from its neighbours. */
  label > span {
    padding-block: 0.25rem;
  }

  small {
    display: block;
    padding-bottom: 0.25rem;
    font-size: 0.82rem;
    line-height: 1.35;
  }

  input[aria-disabled] {
    opacity: 0.5;
    cursor: not-allowed;
  }

  input {
    position: relative;
    flex: none;
    width: 40px;
    height: 24px;
    margin: 0;
    border-radius: 12px;
    background: var(--quiet);
    cursor: pointer;
    appearance: none;
    transition: background-color 120ms ease;
  }

  input::before {
    position: absolute;
    top: 3px;
    inset-inline-start: 3px;
    width: 18px;
    height: 18px;
    border-radius: 50%;
    background: var(--surface);
    content: '';
    transition: inset-inline-start 120ms ease;
  }

  input:checked {
    background: var(--accent);
  }

  input:checked::before {
    inset-inline-start: 19px;
  }

  @media (forced-colors: active) {
    input {
      appearance: auto;
    }

    input::before {
      content: none;
    }
  }
</style>
