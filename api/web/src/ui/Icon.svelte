<script lang="ts">
  import { ICONS, type IconName } from './icons';

  let { name, size = 24 }: { name: IconName; size?: number } = $props();

  /** These icons point along the direction of reading. */
  const DIRECTED: IconName[] = ['back', 'next', 'send', 'reply', 'undo', 'remove', 'sign-out'];
</script>

<svg
  viewBox="0 0 24 24"
  width={size}
  height={size}
  aria-hidden="true"
  class:filled={name === 'leave'}
  class:directed={DIRECTED.includes(name)}
  class:dots={name === 'more'}
>
  {#each ICONS[name] as d (d)}
    <path {d} />
  {/each}
</svg>

<style>
  svg {
    flex: none;
    fill: none;
    stroke: currentColor;
    stroke-width: 1.9;
    stroke-linecap: round;
    stroke-linejoin: round;
  }

  .filled {
    fill: currentColor;
    stroke-width: 0.6;
  }

  .directed {
    scale: var(--forward) 1;
  }

  .dots {
    stroke-width: 3;
  }
</style>
