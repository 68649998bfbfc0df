<script lang="ts">
  import { webinarText } from './en-live';
</script>

<p class="centred fill-parent quiet" data-testid="stage-empty">{webinarText.empty}</p>

<style>
  p {
    padding: 1rem;
    border-radius: var(--radius-m);
    background: var(--tile);
    text-align: center;
  }
</style>
