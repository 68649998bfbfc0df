<script lang="ts">
  // Takes the place of the user's own shared screen when that screen probably shows this page.
  import { text } from '../../text';

  let { onshow }: { onshow: () => void } = $props();
</script>

<div class="fill-parent" data-testid="mirror-cover">
  <p><strong>{text.tiles.entireScreen}</strong></p>
  <p class="quiet">{text.tiles.mirror}</p>
  <button type="button" class="button plain small" data-testid="show-own-screen" onclick={onshow}>
    {text.tiles.showAnyway}
  </button>
</div>

<style>
  div {
    display: grid;
    place-content: safe center;
    justify-items: center;
    gap: 0.5rem;
    padding: 1rem;
    overflow: auto;
    text-align: center;
  }

  .quiet {
    max-width: 28rem;
    margin-bottom: 0.4rem;
    font-size: 0.92rem;
  }
</style>
