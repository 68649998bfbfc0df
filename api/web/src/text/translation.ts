// Chooses the page's language and loads its file from `languages/`. This module runs before the rest of the page, so it
// must not import any text.
import { loadPrefs } from '../devices/prefs';
import type { CallTexts, PortalTexts } from './types';

// Each query makes the file a module of its own, from which the build removes the other exports.
const CALL = import.meta.glob<CallTexts>('./languages/*.ts', { query: '?call', import: 'call' });
const PORTAL = import.meta.glob<PortalTexts>('./languages/*.ts', { query: '?portal', import: 'portal' });

/** The path of a meeting or of its code. These pages use none of the portal's texts. */
const CALL_PATH = /\/m\/[^/]+$/u;

export const fileOf = (language: string): string => `./languages/${language}.ts`;

export const availableLanguages = ['en', ...Object.keys(CALL).map((file) => file.replace(/^.*\/|\.ts$/gu, ''))];

/** The translation of this page. It is absent for English. */
export let translation: { language: string; call: CallTexts; portal: PortalTexts | undefined } | undefined;

/** The first preferred language that is available, else English. */
export function chooseLanguage(
  preferred: readonly string[],
  available: readonly string[] = availableLanguages,
): string {
  for (const tag of preferred) {
    const found = [tag, tag.split('-')[0]].find((one) => one !== undefined && available.includes(one));
    if (found !== undefined) return found;
  }
  return 'en';
}

/** The available language that the user chose for their account, or else in this browser. Empty if there is none. */
export function chosenLanguage(ofAccount: string): string {
  const tag = ofAccount || loadPrefs().chosenLanguage;
  return tag === '' ? '' : chooseLanguage([tag, ...navigator.languages]);
}

/** Loads the language that the user chose, or else the one that the browser prefers. */
export async function loadTranslation(): Promise<void> {
  const language = chosenLanguage(loadPrefs().language) || chooseLanguage(navigator.languages);
  const file = fileOf(language);
  const needsPortal = !CALL_PATH.test(location.pathname);
  try {
    const [call, portal] = await Promise.all([CALL[file]?.(), needsPortal ? PORTAL[file]?.() : undefined]);
    if (call !== undefined) translation = { language, call, portal };
  } catch {
    // The network has failed, or an upgrade has replaced the file. The page still works in English.
  }
}
