<script lang="ts">
  // Shows reactions, which float up over the tiles for a few seconds.
  import type { Roster } from '../participants/roster.svelte';
  import { reactionsText } from './en';
  import type { ReactionState } from './reactions.svelte';

  let { reactions, roster }: { reactions: ReactionState; roster: Roster } = $props();
</script>

<div class="reactions fill-parent" role="status" data-testid="reactions">
  {#each reactions.list as shown (shown.key)}
    <span style:left="{shown.left}%">
      {shown.reaction}
      <small class="over-video">
        {shown.count > 1 ? reactionsText.times(shown.count) : roster.nameById(shown.participant)}
      </small>
    </span>
  {/each}
</div>

<style>
  .reactions {
    z-index: 6;
    overflow: hidden;
    pointer-events: none;
  }

  span {
    position: absolute;
    bottom: 0;
    display: grid;
    justify-items: center;
    font-size: 2.6rem;
    animation: rise 4s ease-out forwards;
  }

  small {
    padding: 0 0.5rem;
    border-radius: 8px;
    font-size: 0.8rem;
  }

  small:empty {
    display: none;
  }

  @keyframes rise {
    from {
      transform: translateY(0);
      opacity: 1;
    }
    70% {
      opacity: 1;
    }
    to {
      transform: translateY(-60vh);
      opacity: 0;
    }
  }

  @media (prefers-reduced-motion: reduce) {
    span {
      bottom: 1rem;
      animation: none;
    }
  }
</style>
