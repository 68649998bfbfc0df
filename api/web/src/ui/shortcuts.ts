// Keyboard shortcuts. Chords work everywhere, and single keys outside fields.
//
// Text that misses its field arrives here as single keys, and nothing can tell it from shortcuts. So a single key may
// only change the user's own view. Whatever others see or hear needs a chord, or a key that is held.
import { isMac } from './key-names';
import { singleKeys } from './single-keys.svelte';
import { ignoreStrayPresses, isCharacter, markNextFocus, takesPress } from './stray-focus';

export interface Shortcut {
  /**
   * Each key is an upper-case character with an optional `Ctrl+` (also ⌘ on a Mac), a digit with `Ctrl+Shift+` (never ⌘),
   * `Space`, `F6` or `Shift+F6`.
   */
  keys: readonly string[];
  /** The description in the shortcuts dialog. */
  label: string;
  /** `key` is the one of `keys` that was pressed. */
  run: (key: string) => void;
  /** With this, the shortcut runs only once its key has been held for a moment, and this is called on its release. */
  release?: () => void;
}

export interface ShortcutGroup {
  title: string;
  shortcuts: readonly Shortcut[];
}

/** The usual delay before a key repeats, so nobody holds a key this long while typing. */
const HOLD_MS = 500;

/**
 * Listens until the returned function is called. `shortcuts` returns the current ones. While `openField` returns a field,
 * that field gets the characters that are typed outside any other.
 */
export function useShortcuts(shortcuts: () => readonly Shortcut[], openField?: () => HTMLElement | null): () => void {
  const stop = new AbortController();
  const on = <Type extends keyof WindowEventMap>(
    type: Type,
    listener: (event: WindowEventMap[Type]) => void,
    capture = false,
  ): void => addEventListener(type, listener, { signal: stop.signal, capture });

  let held: { shortcut: Shortcut; timer: ReturnType<typeof setTimeout> } | undefined;
  const release = (): void => {
    clearTimeout(held?.timer);
    held?.shortcut.release?.();
    held = undefined;
  };
  /** Returns whether the key is a shortcut. */
  const run = (event: KeyboardEvent): boolean => {
    for (const shortcut of shortcuts()) {
      const key = shortcut.keys.find((one) => isPressed(one, event));
      if (key === undefined) continue;
      event.preventDefault();
      if (event.repeat) return true;
      release();
      if (shortcut.release === undefined) shortcut.run(key);
      else held = { shortcut, timer: setTimeout(shortcut.run, HOLD_MS, key) };
      return true;
    }
    return false;
  };
  const isFree = ({ key, target }: KeyboardEvent): boolean => !isBusy(target) && !(key === ' ' && takesPress(target));
  const onCharacter = (event: KeyboardEvent): void => {
    if (!event.repeat) release();
    const field = isCharacter(event) && isFree(event) ? openField?.() : undefined;
    if (!field) return;
    field.focus();
    event.stopImmediatePropagation();
  };
  const onChord = (event: KeyboardEvent): void => {
    // On a Mac, leave Ctrl+D and Ctrl+E to text fields, where they are editing commands.
    const isEditing = isMac() && !event.shiftKey && isBusy(event.target);
    const isChord = event.key === 'F6' || event.metaKey || (event.ctrlKey && !isEditing);
    // Otherwise, Ctrl+D would also duplicate the whiteboard's selection.
    if (isChord && run(event)) event.stopPropagation();
  };
  // In this order: a space for the field must not be prevented, and F6 must be known before it moves the focus.
  on('keydown', onCharacter, true);
  ignoreStrayPresses(window, stop.signal);
  on('keydown', onChord, true);
  on('keydown', (event) => {
    // A space on a button with a stray focus has been prevented, and is ours.
    const isTaken = event.defaultPrevented && !(event.key === ' ' && event.target instanceof HTMLButtonElement);
    if (singleKeys.isOn && !isTaken && isFree(event) && run(event)) void markNextFocus();
  });
  on('keyup', release, true);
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

/** Whether the focus is in a field, a drawing or a dialog. */
function isBusy(target: EventTarget | null): boolean {
  return (
    target instanceof HTMLElement &&
    (target.isContentEditable ||
      target.closest('input:not([type=range]), textarea, select, dialog, [data-field]') !== null ||
      target.matches('[data-drawable] *, .excalidraw *'))
  );
}
