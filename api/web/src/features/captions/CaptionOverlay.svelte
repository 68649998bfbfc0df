<script lang="ts">
  // The latest captions, shown over the video. Screen reader users read them in the transcript instead.
  import type { CaptionInfo } from '@plenary/client';

  import type { Roster } from '../participants/roster.svelte';
  import CaptionLines from './CaptionLines.svelte';
  import type { CaptionState } from './captions.svelte';

  let { captions, roster }: { captions: CaptionState; roster: Roster } = $props();

  const nameOf = ({ participant, name, unverified }: CaptionInfo): string =>
    participant === undefined ? name : roster.nameOf({ id: participant, name, unverified });
  const lines = $derived(
    captions.recent.map((line) => ({ name: nameOf(line), text: line.text, isInterim: line.interim === true })),
  );
</script>

{#if captions.isShown}<CaptionLines {lines} size={captions.size} />{/if}
