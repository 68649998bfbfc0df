// Positions menus and tooltips.

/** The distance from the window's edge and from the anchor, in pixels. */
const GAP = 8;
/** The fraction of the window's height in which a long menu scrolls, rather than cover its own button. */
const MIN_ROOM = 0.7;

export function besideParent(element: HTMLElement): () => void {
  return beside(element, element.parentElement);
}

/** Places a fixed-position element below `anchor`, or above it if there is no room, within the visible viewport. */
export function beside(element: HTMLElement, anchor: HTMLElement | null): () => void {
  const place = (): void => {
    const at = anchor?.getBoundingClientRect();
    if (at === undefined) return;
    // The visual viewport excludes the area under a phone's keyboard.
    const view = visualViewport ?? { offsetLeft: 0, offsetTop: 0, width: innerWidth, height: innerHeight };
    const room = Math.max(at.top - view.offsetTop, view.offsetTop + view.height - at.bottom) - 2 * GAP;
    element.style.maxHeight = room > MIN_ROOM * view.height ? `${room}px` : '';
    const { offsetWidth: width, offsetHeight: height } = element;
    const [lastLeft, lastTop] = [
      view.offsetLeft + view.width - width - GAP,
      view.offsetTop + view.height - height - GAP,
    ];
    const centred = at.left + (at.width - width) / 2;
    // Near the window's right edge, align the element with the anchor's right edge.
    const aligned = centred <= lastLeft ? centred : Math.min(at.right - width, lastLeft);
    const top = at.bottom + GAP <= lastTop ? at.bottom + GAP : Math.min(at.top - height - GAP, lastTop);
    // A tall menu that fits neither below nor above goes to the side, so that a double click doesn't choose an entry.
    const sides = top < view.offsetTop + GAP ? [at.left - width - GAP, at.right + GAP] : [];
    const left = sides.find((side) => side >= view.offsetLeft + GAP && side <= lastLeft) ?? aligned;
    Object.assign(element.style, {
      left: `${Math.max(view.offsetLeft + GAP, left)}px`,
      top: `${Math.max(view.offsetTop + GAP, top)}px`,
    });
  };
  place();
  const resized = new ResizeObserver(place);
  resized.observe(element);
  const stop = new AbortController();
  for (const target of [window, visualViewport]) target?.addEventListener('resize', place, { signal: stop.signal });
  return () => {
    resized.disconnect();
    stop.abort();
  };
}
