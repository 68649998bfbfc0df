<script lang="ts">
  // A presenter's pointer, which is a red dot on the page. It needs no editor, and leaves no trace.
  import { SLIDE_LIMITS } from '@plenary/client';
  import { onMount, untrack } from 'svelte';

  import type { Rect } from '../../ui/rect';
  import type { ChannelMeeting, Fields } from '../whiteboards/channel';
  import { pageAt, topOf, visiblePart } from './page-area';
  import { SharedValue } from './shared-value.svelte';

  interface Props {
    meeting: ChannelMeeting;
    /** The id of the deck, which must not change. */
    deck: string;
    page: number;
    /** The rectangle of the page, relative to the room for it. */
    picture: Rect;
    room: Rect;
    isPointing: boolean;
    /** Whether a participant may point. */
    accepts: (participant: string) => boolean;
  }

  /** In whiteboard coordinates. The editor's pointers have the same topic, and other tools. */
  interface Dot {
    x: number;
    y: number;
    tool: 'dot';
  }

  let { meeting, deck, page, picture, room, isPointing, accepts }: Props = $props();

  const STEP_PX = 16;

  const read = ({ x, y, tool }: Fields): Dot | undefined =>
    tool === 'dot' && typeof x === 'number' && typeof y === 'number' ? { x, y, tool } : undefined;
  const shared = untrack(
    () => new SharedValue(meeting, deck, { topic: 'whiteboard-pointer', accepts: (one) => accepts(one), read }),
  );
  onMount(() => () => shared.close());

  let own = $state.raw<Dot | undefined>();
  /** Pixels per whiteboard unit. */
  const scale = $derived(Math.max(picture.width, picture.height) / SLIDE_LIMITS.side);
  const dot = $derived(own ?? shared.received);
  const at = $derived(
    dot && pageAt(dot.y) === page ? { x: dot.x * scale, y: (dot.y - topOf(page)) * scale } : undefined,
  );

  /** `x` and `y` are in pixels from the page's corner. */
  function point(x: number, y: number): void {
    const unit = (pixels: number, most: number): number => Math.round(Math.min(most, Math.max(0, pixels)) / scale);
    own = { x: unit(x, picture.width), y: topOf(page) + unit(y, picture.height), tool: 'dot' };
    shared.send(own);
  }

  function hide(): void {
    if (own === undefined) return;
    own = undefined;
    shared.send(undefined);
  }

  function onpointermove({ clientX, clientY, currentTarget }: PointerEvent & { currentTarget: HTMLElement }): void {
    const { left, top } = currentTarget.getBoundingClientRect();
    point(clientX - left, clientY - top);
  }

  function onkeydowncapture(event: KeyboardEvent): void {
    const [x, y] = { ArrowLeft: [-1, 0], ArrowRight: [1, 0], ArrowUp: [0, -1], ArrowDown: [0, 1] }[event.key] ?? [];
    if (!isPointing || !event.shiftKey || x === undefined || y === undefined) return;
    if (event.target instanceof Element && event.target.matches('input, textarea')) return;
    event.preventDefault();
    const { left, top, width, height } = visiblePart(picture, room);
    const from = at ?? { x: left + width / 2, y: top + height / 2 };
    point(from.x + x * STEP_PX, from.y + y * STEP_PX);
  }

  $effect(() => {
    if (!isPointing || (own !== undefined && pageAt(own.y) !== page)) hide();
  });
</script>

<svelte:window {onkeydowncapture} />

{#if isPointing}
  <!-- The dot stays where a finger has left it. The keyboard moves it with Shift and the arrow keys. -->
  <div
    class="fill-parent"
    role="presentation"
    data-drawable
    onpointerdown={onpointermove}
    {onpointermove}
    onpointerleave={({ pointerType }) => pointerType === 'mouse' && hide()}
  ></div>
{/if}
{#if at}
  <span
    class="keeps-colours"
    class:glides={own === undefined}
    style:left="{(100 * at.x) / picture.width}%"
    style:top="{(100 * at.y) / picture.height}%"
    data-testid="slide-dot"
  ></span>
{/if}

<style>
  div {
    cursor: none;
  }

  span {
    position: absolute;
    width: 16px;
    height: 16px;
    margin: -8px;
    border: 2px solid #ffffff;
    border-radius: 50%;
    background: #ff1f1f;
    box-shadow: 0 0 8px 4px rgb(255 31 31 / 60%);
    pointer-events: none;
  }

  /* This fills the time between two messages. */
  @media (prefers-reduced-motion: no-preference) {
    .glides {
      transition:
        left 120ms linear,
        top 120ms linear;
    }
  }
</style>
