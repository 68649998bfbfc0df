// How shortcuts are named to the user.
import { text } from '../text';
import { singleKeys } from './single-keys.svelte';

/**
 * The shortcuts whose effect others see or hear. None is a single key, so that typed text can't run them.
 *
 * Most have a digit, because Orca takes Alt+Shift with letters, browsers take Ctrl+Shift with them, and Ctrl+Alt is AltGr
 * on Windows and VoiceOver's modifier on a Mac.
 */
export const CHORDS = {
  microphone: 'Ctrl+D',
  camera: 'Ctrl+E',
  hand: 'Ctrl+Shift+1',
  realTimeText: 'Ctrl+Shift+5',
  screen: 'Ctrl+Shift+6',
  away: 'Ctrl+Shift+7',
} as const;

/** In browse mode, screen readers take single keys for themselves, so the chat, people and activities have a chord too. */
export const CHORD_OF: Partial<Record<string, string>> = { C: 'Ctrl+Shift+2', P: 'Ctrl+Shift+3', A: 'Ctrl+Shift+4' };

export const isMac = (): boolean => /Mac|iPhone|iPad/u.test(navigator.userAgent);

const usesCommand = (key: string): boolean => isMac() && !key.includes('Shift+');

export const works = (key: string): boolean => singleKeys.isOn || /Ctrl|F6|Page/u.test(key);

export const nameOf = (key: string): string => text.shortcuts.key(key, usesCommand(key));

/** The name for a tooltip or a menu. Undefined if the key doesn't work. */
export const hintFor = (key: string | undefined): string | undefined => (key && works(key) ? nameOf(key) : undefined);

/** The value of `aria-keyshortcuts`. It has the chord if there is one, since screen readers are its audience. */
export function ariaShortcut(shortcut: string | undefined): string | undefined {
  const key = shortcut && (CHORD_OF[shortcut] ?? shortcut);
  return key && works(key) ? key.replace('Ctrl+', usesCommand(key) ? 'Meta+' : 'Control+') : undefined;
}
