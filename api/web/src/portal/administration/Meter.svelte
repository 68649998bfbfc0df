<script lang="ts">
  // A value with a bar for its share of a limit.

  interface Props {
    label: string;
    /** The value and the limit in words. */
    text: string;
    value: number;
    /** Without a limit, there is no bar. */
    max: number | null;
  }

  let { label, text, value, max }: Props = $props();

  const percent = $derived(max === null ? 0 : Math.min(100, (100 * value) / max));
</script>

<div>
  {text}
  {#if max !== null}
    <div class="bar" role="meter" aria-label={label} aria-valuenow={Math.round(percent)} aria-valuetext={text}>
      <div class:high={percent >= 70} class:full={percent >= 90} class:used={value > 0} style:width="{percent}%"></div>
    </div>
  {/if}
</div>

<style>
  .bar {
    height: 6px;
    margin-block: 0.25rem;
    overflow: hidden;
    border-radius: 3px;
    background: var(--line);
  }

  .bar > div {
    height: 100%;
    background: var(--accent);
  }

  .bar > .used {
    min-width: 3px;
  }

  .bar > .high {
    background: var(--series-2);
  }

  .bar > .full {
    background: var(--danger);
  }
</style>
