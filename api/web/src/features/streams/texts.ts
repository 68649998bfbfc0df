// Loads the part `live` of a translation, which the first load leaves out.
import { firstAvailable, withFallback } from '../../text/fallback';
import { consentText, dialogText, watchText } from './en-live';

const FILES = import.meta.glob('../../text/languages/*.ts', { query: '?live', import: 'live' });

/** In English until `loadTexts` has finished. */
export const texts = { consent: consentText, dialog: dialogText, watch: watchText };

/** Returns the language of the texts, which stays English if the translation fails to load. */
export async function loadTexts(preferred: readonly string[]): Promise<string> {
  const loaders = new Map(Object.entries(FILES).map(([file, load]) => [file.replace(/^.*\/|\.ts$/gu, ''), load]));
  const language = firstAvailable(preferred, ['en', ...loaders.keys()]);
  const own = await loaders
    .get(language)?.()
    .catch(() => undefined);
  Object.assign(texts, withFallback(own, texts));
  return own === undefined ? 'en' : language;
}
