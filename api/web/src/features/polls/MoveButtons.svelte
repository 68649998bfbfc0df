<script lang="ts">
  // Buttons that move a list item up or down, by pointer, touch or keyboard. The focus stays on the item.
  import { tick } from 'svelte';

  import { text } from '../../text';
  import Icon from '../../ui/Icon.svelte';

  interface Props {
    /** The name of the item. */
    name: string;
    index: number;
    count: number;
    onmove: (step: -1 | 1) => void;
  }

  let { name, index, count, onmove }: Props = $props();

  let up: HTMLButtonElement | undefined = $state();
  let down: HTMLButtonElement | undefined = $state();

  async function move(step: -1 | 1): Promise<void> {
    onmove(step);
    await tick();
    const [same, other] = step === -1 ? [up, down] : [down, up];
    (same?.disabled === true ? other : same)?.focus();
  }
</script>

<button
  type="button"
  class="icon-button framed"
  aria-label={text.activities.moveUp(name)}
  disabled={index === 0}
  bind:this={up}
  onclick={() => void move(-1)}
>
  <Icon name="up" size={20} />
</button>
<button
  type="button"
  class="icon-button framed"
  aria-label={text.activities.moveDown(name)}
  disabled={index === count - 1}
  bind:this={down}
  onclick={() => void move(1)}
>
  <Icon name="down" size={20} />
</button>

<style>
  button {
    background: var(--surface);
  }

  button:disabled {
    opacity: 0.35;
  }
</style>
