<script lang="ts">
  // Asks before a node is drained.
  import type { ClusterNode } from '@plenary/client';

  import { portalText } from '../../text/portal';
  import { duration } from '../../text/time';
  import Dialog from '../../ui/Dialog.svelte';
  import { clusterText as words } from './en-portal';

  let { node, ondrain, onclose }: { node: ClusterNode; ondrain: (seconds: number) => void; onclose: () => void } =
    $props();

  const DEADLINE_SECONDS = [120, 600, 3600];
  let seconds = $state(120);
</script>

<Dialog title={words.drainQuestion(node.id)} name="drain" {onclose}>
  <div class="stack">
    <p>{words.drainEffect(node.people)}</p>
    <label class="field">
      <span>{words.deadline}</span>
      <select bind:value={seconds}>
        {#each DEADLINE_SECONDS as one (one)}<option value={one}>{duration(one)}</option>{/each}
      </select>
    </label>
    <p class="quiet">{words.deadlineHint}</p>
    <div class="control-row">
      <button type="button" class="button danger" data-testid="drain-now" onclick={() => ondrain(seconds)}>
        {words.drain(node.id)}
      </button>
      <button type="button" class="button plain" onclick={onclose}>{portalText.administration.cancel}</button>
    </div>
  </div>
</Dialog>

<style>
  .stack {
    max-width: 28rem;
  }
</style>
