// Keeps the focus nearby when the focused element disappears, such as "Start poll" once the poll has started.

/** When the focused element is removed, focuses its closest ancestor, unless the focus has moved elsewhere. */
export function keepFocus(container: HTMLElement): () => void {
  return watchFocus(container, (restore) => restore());
}

/** Like `keepFocus`, but for a whole page: it acts last, after the page's parts have had the chance to do better. */
export function rescueFocus(container: HTMLElement): () => void {
  return watchFocus(container, (restore) => void setTimeout(restore));
}

function watchFocus(container: HTMLElement, schedule: (restore: () => void) => void): () => void {
  /** The last focused element and its ancestors, innermost first. */
  let path: HTMLElement[] = [];
  const focused = ({ target }: FocusEvent): void => {
    path = [];
    for (let element = target; element instanceof HTMLElement && element !== container; element = element.parentElement)
      path.push(element);
  };
  const restore = (): void => {
    if (document.activeElement !== document.body) return;
    const left = path.filter(({ isConnected }) => isConnected);
    // An element that has only moved, like a tile that changes its place, loses the focus too.
    if (left[0] === path[0]) return left[0]?.focus({ preventScroll: true });
    // Prefer an ancestor that screen readers can name.
    const named = left.find((element) => element.matches('article, li, [role]:not([role=status]), [aria-label]'));
    focusPlace(named ?? container.querySelector('main') ?? left[0] ?? container);
  };
  const observer = new MutationObserver((changes) => {
    const isInPath = (node: Node): boolean => path.includes(node as HTMLElement);
    if (changes.some(({ removedNodes }) => [...removedNodes].some(isInPath))) schedule(restore);
  });
  container.addEventListener('focusin', focused);
  observer.observe(container, { childList: true, subtree: true });
  return () => {
    observer.disconnect();
    container.removeEventListener('focusin', focused);
  };
}

/** If `element` contains the focus when it is removed, moves the focus to `previous`, or else to `main`. */
export function returnFocus(element: HTMLElement, previous?: Element | null): () => void {
  let hasFocus = false;
  const focused = ({ target }: FocusEvent): void =>
    void (hasFocus = target instanceof Node && element.contains(target));
  document.addEventListener('focusin', focused);
  return () => {
    document.removeEventListener('focusin', focused);
    // Wait until the DOM has been updated.
    queueMicrotask(() => {
      if (!hasFocus || document.activeElement !== document.body) return;
      if (previous instanceof HTMLElement) previous.focus({ preventScroll: true });
      if (document.activeElement === document.body) focusMain();
    });
  };
}

function focusMain(): void {
  const main = document.querySelector('main');
  if (main !== null) focusPlace(main);
}

/** Focuses any element, without adding it to the Tab order or taking it out. */
export function focusPlace(place: HTMLElement): void {
  // An element that isn't focusable also reports -1, but it needs the attribute.
  if (place.tabIndex < 0) place.tabIndex = -1;
  place.focus({ preventScroll: true });
}
