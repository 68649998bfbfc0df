<script lang="ts">
  // Gives the stage to whichever is newer: a shared screen, or a slide that was shown or turned to.
  import { onMount, untrack } from 'svelte';

  import type { Call } from '../call.svelte';

  let { call }: { call: Call } = $props();

  const deck = $derived(call.whiteboards.open);
  const slide = $derived(deck?.slides && `${deck.id}/${String(deck.slides.current?.page)}`);
  const screens = $derived(call.tiles.filter((tile) => tile.source === 'screen' && !tile.whiteboard));

  /** A newcomer can't know the order. The screen is probably newer, since slides stay open for a whole lecture. */
  let hasCaughtUp = untrack(() => call.isJoined);
  // A node sends the settings after the whiteboards.
  onMount(() => call.meeting.on('settings', () => queueMicrotask(() => (hasCaughtUp = true))));

  let before = untrack(() => ({ slide, screens }));
  $effect.pre(() => {
    if (screens.some(({ key }) => !before.screens.some((one) => one.key === key))) call.view.front = 'screen';
    else if (slide !== undefined && slide !== before.slide && hasCaughtUp) call.view.front = 'slides';
    before = { slide, screens };
  });
</script>
