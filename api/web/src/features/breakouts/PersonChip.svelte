<script lang="ts">
  // A person on the breakout room board. A click, key or touch opens the room menu; a mouse can also drag the chip.
  import type { Member } from '@plenary/client';

  import Menu from '../../ui/Menu.svelte';
  import GuestMark from '../participants/GuestMark.svelte';
  import PersonAvatar from '../participants/PersonAvatar.svelte';
  import type { Roster } from '../participants/roster.svelte';
  import { breakoutsText } from './en';
  import { roomPanelText } from './en-live';

  interface Props {
    roster: Roster;
    member: Member;
    /** All rooms; the main room has no id. */
    places: readonly { id: string | undefined; name: string }[];
    /** The person's room. */
    room: string | undefined;
    /**
     * Called during a drag with the id of the room under the pointer: '' for the main room, undefined for no room.
     */
    ondrag: (room: string | undefined) => void;
    onmove: (room: string | undefined) => void;
  }

  let { roster, member, places, room, ondrag, onmove }: Props = $props();

  /** The minimum drag distance; shorter movements count as clicks. */
  const MIN_DRAG_PX = 6;

  let isOpen = $state(false);
  let start: { x: number; y: number } | undefined;
  let shift = $state.raw<{ x: number; y: number } | undefined>();
  /** Used to ignore the click event that follows a drag. */
  let wasDragged = false;

  const known = $derived(roster.unmarkedNameOf(member));
  const name = $derived(member.id === roster.selfId ? breakoutsText.you(known) : known);
  const items = $derived(
    places.map((place) => ({
      name: `room-${place.id ?? 'main'}`,
      label: place.name,
      icon: 'rooms' as const,
      checked: place.id === room,
      run: () => onmove(place.id),
    })),
  );

  /** The id of the room below the pointer; empty for the main room. */
  function roomAt({ clientX, clientY }: PointerEvent): string | undefined {
    return document.elementFromPoint(clientX, clientY)?.closest<HTMLElement>('[data-room]')?.dataset['room'];
  }

  function onpointerdown({
    pointerType,
    pointerId,
    button,
    clientX: x,
    clientY: y,
    currentTarget,
  }: PointerEvent & { currentTarget: HTMLElement }): void {
    wasDragged = false;
    // Don't start a drag on touch, which scrolls the page instead.
    if (pointerType === 'touch' || button !== 0) return;
    // Capture the pointer, because a fast mouse movement would leave the button immediately.
    currentTarget.setPointerCapture(pointerId);
    start = { x, y };
  }

  function onpointermove(event: PointerEvent): void {
    if (start === undefined) return;
    const [x, y] = [event.clientX - start.x, event.clientY - start.y];
    if (shift === undefined && Math.hypot(x, y) < MIN_DRAG_PX) return;
    shift = { x, y };
    ondrag(roomAt(event));
  }

  function onpointerup(event: PointerEvent): void {
    if (shift !== undefined) {
      wasDragged = true;
      const target = roomAt(event);
      if (target !== undefined) onmove(target === '' ? undefined : target);
    }
    stop();
  }

  function stop(): void {
    if (shift !== undefined) ondrag(undefined);
    start = shift = undefined;
  }

  function onclick({ detail }: MouseEvent): void {
    // `detail` is 0 for keyboard clicks.
    if (!wasDragged || detail === 0) isOpen = !isOpen;
  }
</script>

<div>
  <button
    type="button"
    class="flex-row"
    class:dragged={shift !== undefined}
    class:asking={member.asked_for_help_at !== undefined}
    aria-haspopup="menu"
    aria-expanded={isOpen}
    data-testid="person"
    data-participant={member.id}
    style:transform={shift && `translate(${String(shift.x)}px, ${String(shift.y)}px)`}
    {onpointerdown}
    {onpointermove}
    {onpointerup}
    onpointercancel={stop}
    {onclick}
  >
    <PersonAvatar person={member} size="1.5rem" /><span class="truncate" dir="auto">{name}</span>
    <GuestMark person={member} />
  </button>
  {#if isOpen}
    <Menu
      label={roomPanelText.manage.move(known)}
      {items}
      shortcuts={false}
      testid="room-menu"
      onclose={() => (isOpen = false)}
    />
  {/if}
</div>

<style>
  button {
    gap: 0.4rem;
    max-width: 100%;
    min-height: 36px;
    padding-block: 0;
    padding-inline: 0.3rem 0.7rem;
    border: 1px solid var(--line);
    border-radius: 18px;
    background: var(--surface);
    font-size: 0.9rem;
    user-select: none;
  }

  button:hover {
    background: var(--sunken);
  }

  .asking {
    border-color: var(--danger);
  }

  .dragged {
    position: relative;
    z-index: 1;
    box-shadow: var(--lift);
    cursor: grabbing;
    /* Lets `elementFromPoint` find the room below. */
    pointer-events: none;
  }

  /* Larger targets for touch screens. */
  @media (pointer: coarse) {
    button {
      min-height: 44px;
      border-radius: 22px;
    }
  }
</style>
