// Whether shortcuts of a single key work. Speech input and stray key presses can trigger them (WCAG 2.1.4).
import { loadPrefs } from '../storage/prefs';

export const singleKeys = $state({ isOn: loadPrefs().singleKeys });

/**
 * In browse mode, screen readers take single keys for themselves, so these also have a chord: hand, chat, people,
 * activities and real-time text. It has a digit, because Orca takes Alt+Shift with letters, browsers take Ctrl+Shift with
 * them, and Ctrl+Alt is AltGr on Windows and VoiceOver's modifier on a Mac.
 */
const WITH_CHORD = ['H', 'C', 'P', 'A', 'Y'];

/** A single key, and the chord that does the same. */
export function keysFor(key: string): string[] {
  const digit = WITH_CHORD.indexOf(key) + 1;
  return digit === 0 ? [key] : [key, `Ctrl+Shift+${String(digit)}`];
}

/** The value of `aria-keyshortcuts`. It has the chord if there is one, since screen readers are its audience. */
export function ariaShortcut(key: string | undefined): string | undefined {
  return (key && keysFor(key)[1]?.replace('Ctrl+', 'Control+')) ?? (singleKeys.isOn ? key : undefined);
}
