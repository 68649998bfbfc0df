// Chooses the page's language and loads its file from `languages/`. This module runs before the rest of the page, so it
// must not import any text.
import { loadPrefs } from '../storage/prefs';
import { firstAvailable, type Texts, withFallback } from './fallback';

export { withFallback };

// Each query makes the file a module of its own, from which the build removes the other exports.
const CALL = import.meta.glob<Texts>('./languages/*.ts', { query: '?call', import: 'call' });
const PORTAL = import.meta.glob<Texts>('./languages/*.ts', { query: '?portal', import: 'portal' });

/** The path of a meeting or of its code. */
const CALL_PATH = /\/m\/[^/]+$/u;

/** A meeting's page uses none of the portal's texts. Nor does the start page, until the user signs in. */
export function needsPortal(path: string, isSignedIn: boolean): boolean {
  // The site may have a path prefix. Only an invitation and a meeting's pages can also end with a slash.
  const isStartPage = path.endsWith('/') && !/\/(?:invite|m\/.+)\/$/u.test(path);
  return isStartPage ? isSignedIn : !CALL_PATH.test(path);
}

export const fileOf = (language: string): string => `./languages/${language}.ts`;

export const availableLanguages = ['en', ...Object.keys(CALL).map((file) => file.replace(/^.*\/|\.ts$/gu, ''))];

/** The translation of this page. It is absent for English. */
export let translation: { language: string; call: Texts; portal: Texts | undefined } | undefined;

/** A feature's texts in the page's language. `group` is their key in the files of `languages/`. */
export function translated<English>(group: string, english: English): English {
  return withFallback(translation?.call[group] ?? translation?.portal?.[group], english);
}

/** The first preferred language that is available, else English. */
export function chooseLanguage(
  preferred: readonly string[],
  available: readonly string[] = availableLanguages,
): string {
  return firstAvailable(preferred, available);
}

/** The available language that the user chose for their account, or else in this browser. Empty if there is none. */
export function chosenLanguage(ofAccount: string): string {
  const tag = ofAccount || loadPrefs().chosenLanguage;
  return tag === '' ? '' : chooseLanguage([tag, ...navigator.languages]);
}

/** Loads the language that the user chose, or else the one that the link names or the browser prefers. */
export async function loadTranslation(): Promise<void> {
  const ofLink = new URLSearchParams(location.search).getAll('language');
  const language = chosenLanguage(loadPrefs().language) || chooseLanguage([...ofLink, ...navigator.languages]);
  const file = fileOf(language);
  const hasPortal = needsPortal(location.pathname, loadPrefs().account !== '');
  try {
    const [call, portal] = await Promise.all([CALL[file]?.(), hasPortal ? PORTAL[file]?.() : undefined]);
    if (call !== undefined) translation = { language, call, portal };
  } catch {
    // The network has failed, or an upgrade has replaced the file. The page still works in English.
  }
}
