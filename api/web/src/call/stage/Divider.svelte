<script lang="ts">
  // The divider between large and small tiles. Dragging or the arrow keys move it; a double click resets it.
  import { text } from '../../text';
  import { logicalKey } from '../../ui/direction';
  import type { Divider } from './arrangement';
  import { GAP, isPortrait } from './layout';

  let { divider, onshare }: { divider: Divider; onshare: (share: number | undefined) => void } = $props();

  /** How far a key press moves the divider, as a fraction of the area. */
  const STEP = 0.03;

  let line: HTMLDivElement | undefined = $state();
  let dragged = $state(false);
  const area = $derived(divider.area);
  const isFlat = $derived(isPortrait(area));
  const length = $derived((isFlat ? area.height : area.width) - GAP);
  /** The middle of the gap between the tiles. */
  const at = $derived(Math.round(divider.share * length + GAP / 2));

  function startDrag(event: PointerEvent): void {
    line?.setPointerCapture(event.pointerId);
    dragged = true;
  }

  function moveDrag(event: PointerEvent): void {
    const page = line?.parentElement?.getBoundingClientRect();
    if (!dragged || page === undefined) return;
    const fromStart = document.dir === 'rtl' ? page.right - event.clientX : event.clientX - page.left;
    const distance = isFlat ? event.clientY - page.top - area.top : fromStart - area.left;
    onshare((distance - GAP / 2) / length);
  }

  function onkeydown(event: KeyboardEvent): void {
    const step = { ArrowLeft: -STEP, ArrowUp: -STEP, ArrowRight: STEP, ArrowDown: STEP }[logicalKey(event)];
    if (step === undefined) return;
    event.preventDefault();
    onshare(divider.share + step);
  }
</script>

<div
  class="divider centred"
  class:flat={isFlat}
  class:dragged
  role="slider"
  tabindex="0"
  aria-label={text.view.dividers[divider.name]}
  aria-orientation={isFlat ? 'vertical' : 'horizontal'}
  aria-valuemin="0"
  aria-valuemax="100"
  aria-valuenow={Math.round(divider.share * 100)}
  data-testid="divider-{divider.name}"
  style:inset-inline-start="{isFlat ? area.left : area.left + at - 12}px"
  style:top="{isFlat ? area.top + at - 12 : area.top}px"
  style:width="{isFlat ? area.width : 24}px"
  style:height="{isFlat ? 24 : area.height}px"
  bind:this={line}
  onpointerdown={startDrag}
  onpointermove={moveDrag}
  onpointerup={() => (dragged = false)}
  onpointercancel={() => (dragged = false)}
  ondblclick={() => onshare(undefined)}
  {onkeydown}
></div>

<style>
  .divider {
    position: absolute;
    z-index: 5;
    cursor: col-resize;
    touch-action: none;
  }

  .flat {
    cursor: row-resize;
  }

  .divider::after {
    width: 4px;
    height: min(64px, 40%);
    border-radius: 2px;
    background: var(--quiet);
    content: '';
    opacity: 0.35;
    transition: opacity 120ms ease;
  }

  .flat::after {
    width: min(64px, 40%);
    height: 4px;
  }

  .divider:hover::after,
  .divider:focus-visible::after,
  .dragged::after {
    opacity: 1;
  }
</style>
