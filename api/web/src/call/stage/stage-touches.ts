// Handles touches, swipes and double clicks on tiles.

interface Handlers {
  /** A tile was touched. */
  ontouch: (tile: string) => void;
  /** A tile was double-clicked. */
  onpin: (tile: string) => void;
  /** A swipe to the next page (1) or the previous one (-1). */
  onpage: (step: 1 | -1) => void;
}

/** The minimum length of a mostly horizontal swipe. */
const SWIPE_PX = 60;

/** Listens until the returned function is called. */
export function followTouches(stage: HTMLElement, { ontouch, onpin, onpage }: Handlers): () => void {
  const stop = new AbortController();
  const { signal } = stop;
  let from: PointerEvent | undefined;
  let touched: string | undefined;
  const begin = (event: PointerEvent): void => {
    from = event.isPrimary && event.pointerType !== 'mouse' && !isControl(event) ? event : undefined;
    touched = undefined;
  };
  stage.addEventListener('pointerdown', begin, { signal });
  stage.addEventListener('pointercancel', () => (from = undefined), { signal });
  stage.addEventListener(
    'pointerup',
    (event) => {
      if (from === undefined || !event.isPrimary) return;
      const [x, y] = [event.clientX - from.clientX, event.clientY - from.clientY];
      from = undefined;
      const tile = tileAt(event);
      if (!isZoomed(event) && Math.abs(x) > SWIPE_PX && Math.abs(x) > 2 * Math.abs(y))
        onpage(x < 0 === (document.dir !== 'rtl') ? 1 : -1);
      else if (tile !== undefined && Math.hypot(x, y) < SWIPE_PX / 4) touched = tile;
    },
    { signal },
  );
  // Report a touch only after its click event, which would otherwise press the button that the touch reveals.
  stage.addEventListener(
    'click',
    () => {
      if (touched !== undefined) ontouch(touched);
      touched = undefined;
    },
    { signal },
  );
  stage.addEventListener(
    'dblclick',
    (event) => {
      const tile = tileAt(event);
      if (tile !== undefined) onpin(tile);
    },
    { signal },
  );
  return () => stop.abort();
}

/** The key of the event's tile, unless the target is one of its buttons or a drawing. */
function tileAt(event: Event): string | undefined {
  if (isControl(event) || !(event.target instanceof Element)) return undefined;
  return event.target.closest<HTMLElement>('[data-testid=tile]')?.dataset['key'];
}

/** On a zoomed screen, a swipe moves the picture. */
function isZoomed({ target }: Event): boolean {
  return target instanceof Element && target.closest('[data-zoomed]') !== null;
}

export function isControl({ target }: Event): boolean {
  return (
    target instanceof Element &&
    target.closest('button, [role=menu], [role=dialog], [role=slider], [data-drawable]') !== null
  );
}
