<script lang="ts">
  // The button that opens the list of reactions.
  import { besideParent } from '../../ui/menu-position';
  import RoundButton from '../../ui/RoundButton.svelte';
  import type { Permissions } from '../moderation/permissions.svelte';
  import { reactionsText } from './en';
  import ReactionChoices from './ReactionChoices.svelte';
  import type { ReactionState } from './reactions.svelte';

  let { reactions, permissions }: { reactions: ReactionState; permissions: Permissions } = $props();

  let open = $state(false);
  let menu: HTMLDivElement | undefined = $state();

  function choose(reaction: string): void {
    open = false;
    menu?.querySelector('button')?.focus();
    reactions.react(reaction);
  }

  function onkeydown(event: KeyboardEvent): void {
    if (event.key !== 'Escape' || !open) return;
    event.preventDefault();
    open = false;
    menu?.querySelector('button')?.focus();
  }

  function onpointerdown({ target }: PointerEvent): void {
    if (!(target instanceof Node && menu?.contains(target))) open = false;
  }
</script>

<svelte:window {onkeydown} {onpointerdown} />

<div class="menu" bind:this={menu}>
  <RoundButton
    icon="smile"
    label={reactionsText.choose}
    denied={permissions.denial('react')}
    testid="react"
    expanded={open}
    onclick={() => (open = !open && permissions.allows('react'))}
  />
  {#if open}
    <div class="choices" {@attach besideParent}><ReactionChoices onreact={choose} /></div>
  {/if}
</div>

<style>
  .choices {
    position: fixed;
    z-index: 20;
    padding: 0.4rem;
    border: 1px solid var(--line);
    border-radius: var(--radius-l);
    background: var(--surface);
    box-shadow: var(--lift);
  }
</style>
