<script lang="ts">
  // The drawings on a page. Most decks have none, so the large editor is loaded only when it is needed.
  import { OpenWhiteboard } from '@plenary/client';

  import type { Notices } from '../../ui/notices.svelte';
  import type { Rect } from '../../ui/rect';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import PictureLayer from '../whiteboards/PictureLayer.svelte';
  import WhiteboardEditor from '../whiteboards/WhiteboardEditor.svelte';
  import type { WhiteboardState } from '../whiteboards/whiteboards.svelte';
  import { topOf, visiblePart } from './page-area';

  interface Props {
    whiteboards: WhiteboardState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    deck: string;
    page: number;
    label: string;
    canDraw: boolean;
    /** The rectangle of the page, relative to the room for it. */
    picture: Rect;
    /** The rectangle of that room on the stage. */
    room: Rect;
  }

  let { whiteboards, deck, page, canDraw, picture, room, ...rest }: Props = $props();

  /** Derived, so that the deck is not opened again with each turn. */
  const id = $derived(deck);
  const meeting = $derived(whiteboards.meeting);
  /** The editor covers only this, since a phone has no memory for a canvas as large as a zoomed page. */
  const part = $derived(visiblePart(picture, room));
  let needsEditor = $state(false);

  $effect(() => {
    if (canDraw) needsEditor = true;
  });
  $effect(() => {
    if (needsEditor) return;
    // This is closed before the editor, which loads asynchronously, opens the deck itself.
    const opened = new OpenWhiteboard(id, meeting);
    opened.on('elements', (elements) => (needsEditor ||= elements.some(({ isDeleted }) => isDeleted !== true)));
    return () => opened.close();
  });
</script>

{#if needsEditor}
  <PictureLayer picture={part}>
    <WhiteboardEditor
      {...rest}
      {whiteboards}
      whiteboard={id}
      {canDraw}
      rect={{ ...part, left: room.left + picture.left + part.left, top: room.top + picture.top + part.top }}
      hidden={part}
      over={Math.max(picture.width, picture.height)}
      top={topOf(page)}
    />
  </PictureLayer>
{/if}
