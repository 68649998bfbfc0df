<script lang="ts">
  // The reactions to choose from.
  import { reactionsText } from './en';
  import { REACTIONS } from './reactions.svelte';

  /** `role` is the buttons' ARIA role inside a menu. */
  let { onreact, role }: { onreact: (reaction: string) => void; role?: 'menuitem' } = $props();
</script>

<div role="group" aria-label={reactionsText.choose}>
  {#each REACTIONS as reaction (reaction)}
    <button
      type="button"
      class="borderless hover-fill inset-focus"
      {role}
      aria-label={reactionsText.names[reaction]}
      title={reactionsText.names[reaction]}
      onclick={() => onreact(reaction)}
    >
      {reaction}
    </button>
  {/each}
</div>

<style>
  div {
    display: flex;
    justify-content: space-between;
    gap: 0.2rem;
  }

  button {
    width: 44px;
    height: 44px;
    padding: 0;
    border-radius: 50%;
    /* A fixed size, so that the emoji fits its button even with larger text. */
    font-size: 26px;
    line-height: 1;
  }
</style>
