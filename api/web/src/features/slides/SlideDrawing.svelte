<script lang="ts">
  // The drawings on a page. Most decks have none, so the large editor is loaded only when it is needed.
  import { OpenWhiteboard, SLIDE_LIMITS } from '@plenary/client';

  import type { Notices } from '../../ui/notices.svelte';
  import type { Rect } from '../../ui/rect';
  import type { Permissions } from '../moderation/permissions.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import WhiteboardEditor from '../whiteboards/WhiteboardEditor.svelte';
  import type { WhiteboardState } from '../whiteboards/whiteboards.svelte';

  interface Props {
    whiteboards: WhiteboardState;
    roster: Roster;
    permissions: Permissions;
    notices: Notices;
    deck: string;
    page: number;
    label: string;
    canDraw: boolean;
    /** The rectangle of the page on the stage. */
    rect: Rect;
  }

  let { whiteboards, deck, page, canDraw, rect, ...rest }: Props = $props();

  /** Derived, so that the deck is not opened again with each turn. */
  const id = $derived(deck);
  const meeting = $derived(whiteboards.meeting);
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
  <WhiteboardEditor
    {...rest}
    {whiteboards}
    whiteboard={id}
    {canDraw}
    {rect}
    over={Math.max(rect.width, rect.height)}
    top={(page - 1) * SLIDE_LIMITS.pitch}
  />
{/if}
