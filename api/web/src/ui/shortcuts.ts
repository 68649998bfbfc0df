// Keyboard shortcuts. Single keys are ignored while the user types or draws; Ctrl, ⌘ and F6 always work.
import { singleKeys } from './single-keys.svelte';

export interface Shortcut {
  /**
   * Each key is an upper-case character with an optional `Ctrl+` (also ⌘ on a Mac), a digit with `Ctrl+Shift+` (never ⌘),
   * `Space`, `F6` or `Shift+F6`.
   */
  keys: readonly string[];
  /** The description in the shortcuts dialog. */
  label: string;
  run: () => void;
  /** Called when the key is released. */
  release?: () => void;
}

export interface ShortcutGroup {
  title: string;
  shortcuts: readonly Shortcut[];
}

export const isMac = (): boolean => /Mac|iPhone|iPad/u.test(navigator.userAgent);

/**
 * Listens until the returned function is called. `shortcuts` returns the current ones. Single keys are ignored while
 * `mayBeTyping`: the field that the user expects may not be there yet.
 */
export function useShortcuts(shortcuts: () => readonly Shortcut[], mayBeTyping?: (key: string) => boolean): () => void {
  const stop = new AbortController();
  const on = <Type extends keyof WindowEventMap>(
    type: Type,
    listener: (event: WindowEventMap[Type]) => void,
    capture = false,
  ): void => addEventListener(type, listener, { signal: stop.signal, capture });

  let held: Shortcut | undefined;
  const release = (): void => {
    held?.release?.();
    held = undefined;
  };
  // Track how the focus was set. Keyboard users expect the space bar to press the focused button, whereas mouse users
  // don't know that the last button they clicked still has focus.
  let usesPointer = false;
  let focusedByPointer = true;
  on('pointerdown', () => (usesPointer = focusedByPointer = true), true);
  on('keydown', () => (usesPointer = false), true);
  on('focusin', () => (focusedByPointer = usesPointer));

  const find = (event: KeyboardEvent): Shortcut | undefined =>
    shortcuts().find(({ keys }) => keys.some((key) => isPressed(key, event)));
  const run = (shortcut: Shortcut, event: KeyboardEvent): void => {
    event.preventDefault();
    if (event.repeat) return;
    release();
    if (shortcut.release !== undefined) held = shortcut;
    shortcut.run();
  };
  const onChord = (event: KeyboardEvent): void => {
    // On a Mac, leave Ctrl+D and Ctrl+E to text fields, where they are editing commands.
    const isEditing = isMac() && !event.shiftKey && isBusy(event.target);
    const isChord = event.key === 'F6' || event.metaKey || (event.ctrlKey && !isEditing);
    const shortcut = isChord ? find(event) : undefined;
    if (shortcut === undefined) return;
    // Otherwise, Ctrl+D would also duplicate the whiteboard's selection.
    event.stopPropagation();
    run(shortcut, event);
  };
  on('keydown', onChord, true);
  on('keydown', (event) => {
    if (!singleKeys.isOn || event.defaultPrevented || isBusy(event.target) || mayBeTyping?.(event.key)) return;
    const shortcut = find(event);
    if (shortcut !== undefined && !(event.key === ' ' && !focusedByPointer && isButton(event.target)))
      run(shortcut, event);
  });
  on('keyup', (event) => {
    if (held === undefined) return;
    // Otherwise, Firefox would press the focused button.
    event.preventDefault();
    release();
  });
  on('blur', release);
  return () => {
    stop.abort();
    release();
  };
}

export function isPressed(
  key: string,
  event: Pick<KeyboardEvent, 'key' | 'code' | 'ctrlKey' | 'metaKey' | 'altKey' | 'shiftKey'>,
): boolean {
  // With Shift, a digit's key has another character on each layout.
  if (key.startsWith('Ctrl+Shift+')) {
    const hasModifiers = event.ctrlKey && event.shiftKey && !event.altKey && !event.metaKey;
    return hasModifiers && event.code.replace(/^Digit/u, '') === key.slice(-1);
  }
  const withControl = key.startsWith('Ctrl+');
  if (event.altKey || withControl !== (event.ctrlKey || event.metaKey) || (withControl && event.shiftKey)) return false;
  const name = withControl ? key.slice('Ctrl+'.length) : key;
  if (event.key === 'F6') return name === (event.shiftKey ? 'Shift+F6' : 'F6');
  if (name === 'Space') return event.key === ' ';
  // Arabic, Chinese and Japanese keyboards have their own question marks.
  if (name === '?') return ['?', '؟', '？'].includes(event.key);
  // On non-Latin keyboard layouts, use the key's physical position.
  const isLatin = event.key.charCodeAt(0) < 0x80;
  return (isLatin ? event.key.toUpperCase() : event.code.replace(/^Key/u, '')) === name;
}

/**
 * Whether the space bar activates the element. A panel's heading, which gets the focus when the panel opens, does not
 * count.
 */
function isButton(target: EventTarget | null): boolean {
  return target instanceof HTMLElement && target.matches('button, summary');
}

/** Whether the user is typing, drawing or in a dialog. */
function isBusy(target: EventTarget | null): boolean {
  return (
    target instanceof HTMLElement &&
    (target.isContentEditable ||
      target.matches('input:not([type=range]), textarea, select, dialog *, [data-drawable] *, .excalidraw *'))
  );
}
