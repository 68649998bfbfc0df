<script lang="ts">
  // The drawing layer over a shared screen, aligned with its video. The tools are in `DrawingTools.svelte`.
  import Icon from '../../ui/Icon.svelte';
  import type { Notices } from '../../ui/notices.svelte';
  import type { Rect } from '../../ui/rect';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { whiteboardsText } from './en';
  import PictureLayer from './PictureLayer.svelte';
  import { drawOnScreen } from './whiteboard-actions';
  import WhiteboardEditor from './WhiteboardEditor.svelte';
  import type { WhiteboardState } from './whiteboards.svelte';

  interface Props {
    whiteboards: WhiteboardState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    /** The participant who shares the screen. */
    participant: string;
    name: string;
    /** The tile's rectangle. */
    rect: Rect;
    /** The video's rectangle, relative to the tile. */
    picture: Rect;
  }

  let { whiteboards, roster, permissions, notices, participant, name, rect, picture }: Props = $props();

  /** The minimum tile width at which the button's label fits beside the tile's menu. */
  const BUTTON_PX = 420;
  const words = whiteboardsText.annotations;

  const annotation = $derived(whiteboards.annotationOf(participant));
  const mayDraw = $derived(permissions.denial('draw') === undefined);
  const isDrawing = $derived(mayDraw && whiteboards.drawsOn(participant));
  /** The editor measures its position again when this changes, which it must also do after panning. */
  const placed = $derived({ ...rect, left: rect.left + picture.left, top: rect.top + picture.top });
</script>

{#if annotation}
  <PictureLayer {picture} testid="annotation">
    <WhiteboardEditor
      {whiteboards}
      {roster}
      {permissions}
      {notices}
      whiteboard={annotation.id}
      label={words.label(name)}
      canDraw={isDrawing}
      rect={placed}
      over={picture.width}
    />
  </PictureLayer>
{/if}
{#if mayDraw && !isDrawing}
  <button
    type="button"
    class="flex-row over-video"
    aria-label={words.start}
    title={words.start}
    data-testid="draw-on-screen"
    onclick={() => drawOnScreen(whiteboards, participant, notices)}
  >
    <Icon name="edit" size={20} />{#if rect.width >= BUTTON_PX}{words.start}{/if}
  </button>
{/if}

<style>
  /* Place the button beside the tile's menu. */
  button {
    position: absolute;
    z-index: 1;
    top: 6px;
    inset-inline-end: 52px;
    gap: 0.4rem;
    height: 40px;
    padding: 0 10px;
    border: 0;
    border-radius: var(--radius-s);
    font-size: 0.86rem;
    font-weight: 600;
    opacity: var(--controls, 1);
  }

  /* The first tap on a screen only reveals its controls. */
  @media (hover: none) {
    button {
      pointer-events: var(--controls-events, auto);
    }
  }
</style>
