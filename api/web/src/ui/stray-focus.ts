// Keeps the spaces and line ends of typed text from pressing a button that merely happens to have the focus.
//
// A control's focus is stray once it has been clicked or typed on, and until the user navigates to it by keyboard.
import { tick } from 'svelte';

const CONTROLS = 'button, summary, a[href], [type=checkbox], [type=radio]';
const NAVIGATION = /^(?:Tab|F6|Home|End|Arrow\w+)$/u;

const stray = new WeakSet<EventTarget>();
/** Undefined after a click, or once a navigation is over. */
let lastKey: KeyboardEvent | undefined;

/** Not `instanceof`, which fails in the picture-in-picture window. */
const closest = (target: EventTarget | null, selector: string): Element | null =>
  (target as Partial<Element> | null)?.closest?.(selector) ?? null;

/** Whether a key writes text, or begins to. Windows reports AltGr as Ctrl+Alt. */
export const isCharacter = ({ key, ctrlKey, altKey, metaKey }: KeyboardEvent): boolean =>
  /^(?:.|Dead|Process)$/u.test(key) && !metaKey && (!ctrlKey || altKey);

const isLetter = (event: KeyboardEvent): boolean => event.key !== ' ' && isCharacter(event);

/** Whether the user's last input was a letter, digit or sign, so that a space is likely to follow. */
export const followsLetter = (): boolean => lastKey !== undefined && isLetter(lastKey);

/** Whether Space and Enter belong to this element. */
export function takesPress(target: EventTarget | null): boolean {
  const control = closest(target, CONTROLS);
  return control !== null && !stray.has(control);
}

function markStray(target: EventTarget | null): void {
  const label = closest(target, 'label') as HTMLLabelElement | null;
  const control = closest(target, CONTROLS) ?? closest(label?.control ?? null, CONTROLS);
  if (control) stray.add(control);
}

function ignorePress(event: KeyboardEvent): void {
  if ((event.key === ' ' || event.key === 'Enter') && event.target && stray.has(event.target)) event.preventDefault();
}

/** Applies to a window until `signal` aborts. */
export function ignoreStrayPresses(page: Window, signal: AbortSignal): void {
  const onkeydown = (event: KeyboardEvent): void => {
    lastKey = event;
    ignorePress(event);
    if (isLetter(event)) markStray(event.target);
  };
  const onkeyup = (event: KeyboardEvent): void => {
    if (NAVIGATION.test(event.key)) lastKey = undefined;
    // Firefox presses a button when the space bar is released.
    ignorePress(event);
  };
  const onpointerdown = ({ target }: PointerEvent): void => {
    lastKey = undefined;
    markStray(target);
  };
  const onfocusin = ({ target }: FocusEvent): void => {
    if (target && NAVIGATION.test(lastKey?.key ?? '')) stray.delete(target);
  };
  const options = { signal, capture: true };
  page.addEventListener('keydown', onkeydown, options);
  page.addEventListener('keyup', onkeyup, options);
  page.addEventListener('pointerdown', onpointerdown, options);
  page.addEventListener('focusin', onfocusin, options);
  signal.addEventListener('abort', () => (lastKey = undefined));
}

/** Call this after a single-key shortcut, which may move the focus to a control. */
export async function markNextFocus(): Promise<void> {
  await tick();
  markStray(document.activeElement);
}
