<script lang="ts">
  // Asks the server for the videos of the visible tiles, in the sizes in which they are shown.
  import type { Interest } from '@plenary/client';
  import { onMount } from 'svelte';

  import { withoutPeople } from '../../features/encryption/interest';
  import { Throttle } from '../../ui/throttle';
  import type { Call } from '../call.svelte';
  import { withFeatured } from '../floating/featured';
  import { watchVisibility } from '../page-visibility';
  import type { StageLayout } from './stage-layout.svelte';
  import { interestOf } from './tiles';
  import { zoomedPicture } from './zoom';

  let { call, layout }: { call: Call; layout: StageLayout } = $props();

  let unseen = $state(false);

  /** Throttled, because the layout changes in bursts, for example while the window is resized. */
  const interest = new Throttle<Interest>(150, (value) => call.meeting.subscribe(value));
  $effect(() => {
    // Until the stage has a size, the server chooses what to send.
    if (layout.area.height === 0) return;
    const { tiles, rects } = layout.arrangement;
    const sizes = rects.map((rect, index) => {
      const tile = tiles[index];
      return tile?.source === 'screen' ? zoomedPicture(rect, layout.ratioOf(tile), call.view.zoomOf(tile.key)) : rect;
    });
    const onPage = interestOf(unseen || rects.length === 0 ? [] : tiles, sizes, devicePixelRatio);
    interest.push(withoutPeople(withFeatured(onPage, call.floating.tile), call.encryption.strangers));
  });
  $effect(() => () => interest.stop());
  onMount(() => watchVisibility((now) => (unseen = now)));
</script>
