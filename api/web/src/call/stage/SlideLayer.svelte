<script lang="ts">
  // Slides on the stage, with their zoom and the full screen of a shared screen.
  import type { WhiteboardInfo } from '@plenary/client';
  import { onMount, untrack } from 'svelte';

  import { presents } from '../../features/slides/presenter';
  import SlideTile from '../../features/slides/SlideTile.svelte';
  import { slideTexts } from '../../features/slides/texts.svelte';
  import { text } from '../../text';
  import type { MenuAction } from '../../ui/menu-item';
  import type { Rect } from '../../ui/rect';
  import type { Call } from '../call.svelte';
  import { SIDEWAYS } from '../panels/sheet';
  import { SlideView } from './slide-view.svelte';
  import { DOUBLE_TAP, type Point } from './zoom';
  import { followZoom, moveOfKey, ZOOM_STEP } from './zoom-gestures';

  interface Props {
    call: Call;
    key: string;
    whiteboard: WhiteboardInfo;
    rect: Rect;
    /** A shared screen has the stage, and the slide is among the people. */
    isAside: boolean;
  }

  let { call, key, whiteboard, rect, isAside }: Props = $props();

  const { view, whiteboards, roster, permissions, notices } = $derived(call);
  const isMaximized = $derived(view.maximized === key);
  const isShown = $derived(whiteboards.shown?.id === whiteboard.id);
  const leads = (participant?: string): boolean => isShown && presents(whiteboard, roster, participant);
  const slide = untrack(() => new SlideView(call.meeting, whiteboard.id, { is: leads, isSelf: leads }));
  const centre = $derived({ x: slide.frame.width / 2, y: slide.frame.height / 2 });

  const zoomBy = (factor: number, at: Point = centre): void => slide.move({ from: at, to: at, factor });
  const gestures = (surface: HTMLElement): (() => void) =>
    followZoom(surface, {
      onmove: (move) => slide.move(move),
      ontoggle: (at) => zoomBy(slide.zoom.scale > 1 ? 0 : DOUBLE_TAP, at),
      scrolls: () => slide.fitsWidth,
    });

  const zoomTools = $derived.by((): MenuAction[] => {
    const [label, isChecked] = [slideTexts.slides.fitWidth, slide.fitsWidth];
    const fit = { name: 'fit-width', icon: 'fit-width', label, isChecked, run: () => slide.toggleWidth() } as const;
    return [
      { name: 'zoom-out', icon: 'minus', label: text.zoom.out, run: () => zoomBy(1 / ZOOM_STEP) },
      { name: 'zoom-in', icon: 'plus', label: text.zoom.in, run: () => zoomBy(ZOOM_STEP) },
      ...(slide.isNarrow || isChecked ? [fit] : []),
    ];
  });

  function onzoomkey(event: KeyboardEvent): void {
    const move = moveOfKey(event, centre);
    if (move === undefined) return;
    event.preventDefault();
    slide.move(move);
  }

  function enlarge(): void {
    view.front = 'slides';
    view.pins = view.pins.filter((pin) => !pin.endsWith('/screen'));
  }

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
  isSideways={SIDEWAYS.current}
  picture={slide.picture}
  isZoomed={slide.zoom.scale > 1}
  {zoomTools}
  {gestures}
  {onzoomkey}
  onpdf={() => (call.openDialog = 'pdf')}
  onframe={(frame) => (slide.frame = frame)}
  onfollow={isShown && slide.hasOwn && !leads() ? () => slide.follow() : undefined}
  onenlarge={isAside ? enlarge : undefined}
  onmaximize={() => (view.maximized = isMaximized ? undefined : key)}
/>
