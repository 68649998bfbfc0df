<script lang="ts">
  // The only button that can lie on a page: it enlarges a small slide, or returns to the presenter's view.
  import { returnFocus } from '../../ui/keep-focus';
  import { whiteboardsText } from '../whiteboards/en';
  import { slideTexts } from './texts.svelte';

  interface Props {
    /** Undefined if the presenter has left. */
    presenterName: string | undefined;
    onfollow: (() => void) | undefined;
    onenlarge: (() => void) | undefined;
  }

  let { presenterName, onfollow, onenlarge }: Props = $props();
</script>

{#if onenlarge}
  <button type="button" class="enlarge fill-parent inset-focus" data-testid="enlarge-slides" onclick={onenlarge}>
    <span class="over-video">{slideTexts.slides.enlarge}</span>
  </button>
{:else if onfollow && presenterName !== undefined}
  <button
    type="button"
    class="follow truncate accent-colours"
    data-testid="follow"
    onclick={onfollow}
    {@attach returnFocus}
  >
    {whiteboardsText.follow(presenterName)}
  </button>
{/if}

<style>
  .follow {
    position: absolute;
    inset-inline: 0;
    top: 0.5rem;
    width: fit-content;
    max-width: 90%;
    min-height: 36px;
    margin-inline: auto;
    padding: 0 1rem;
    border: 1px solid transparent;
    border-radius: 18px;
    font-size: 0.86rem;
    font-weight: 600;
    box-shadow: var(--lift);
  }

  .enlarge {
    display: flex;
    align-items: end;
    padding: 0.4rem;
    border: 0;
    background: none;
    font-size: 0.82rem;
  }

  .enlarge span {
    border-radius: var(--radius-s);
  }
</style>
