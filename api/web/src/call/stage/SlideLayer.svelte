<script lang="ts">
  // Slides on the stage, with the zoom and the full screen of a shared screen.
  import type { WhiteboardInfo } from '@plenary/client';
  import { onMount } from 'svelte';

  import SlideTile from '../../features/slides/SlideTile.svelte';
  import type { Rect } from '../../ui/rect';
  import type { Call } from '../call.svelte';
  import { WIDESCREEN } from './layout';
  import { DOUBLE_TAP, moved, zoomedPicture, type Move, type Point } from './zoom';
  import { followZoom } from './zoom-gestures';

  let { call, key, whiteboard, rect }: { call: Call; key: string; whiteboard: WhiteboardInfo; rect: Rect } = $props();

  const { view, whiteboards, roster, permissions, notices } = $derived(call);
  const zoom = $derived(view.zoomOf(key));
  const isMaximized = $derived(view.maximized === key);
  /** The room below the tile's header, and the aspect ratio of the page. */
  let frame = $state.raw({ width: 0, height: 0, ratio: WIDESCREEN });

  const onmove = (move: Move): void => view.setZoom(key, moved(frame, frame.ratio, zoom, move));
  const ontoggle = (at: Point): void => onmove({ from: at, to: at, factor: zoom.scale > 1 ? 0 : DOUBLE_TAP });
  const gestures = (surface: HTMLElement): (() => void) => followZoom(surface, { onmove, ontoggle });

  onMount(() => {
    const shown = key;
    return () => call.view.forgetScreen(shown);
  });
</script>

<SlideTile
  {whiteboards}
  {roster}
  {permissions}
  {notices}
  {whiteboard}
  {rect}
  {isMaximized}
  {gestures}
  picture={zoomedPicture(frame, frame.ratio, zoom)}
  onframe={(one) => (frame = one)}
  onmaximize={() => (view.maximized = isMaximized ? undefined : key)}
/>
