// Loads the part `live` of a translation, which the first load leaves out. The watch page uses this too.
import { firstAvailable, withFallback } from './fallback';

const FILES = import.meta.glob('./languages/*.ts', { query: '?live', import: 'live' });

/**
 * Replaces each group of `texts` with its translation. Returns the language of the texts, which stays English if the
 * translation fails to load.
 */
export async function translateLive(texts: object, preferred: readonly string[]): Promise<string> {
  const loaders = new Map(Object.entries(FILES).map(([file, load]) => [file.replace(/^.*\/|\.ts$/gu, ''), load]));
  const language = firstAvailable(preferred, ['en', ...loaders.keys()]);
  const own = await loaders
    .get(language)?.()
    .catch(() => undefined);
  Object.assign(texts, withFallback(own, texts));
  return own === undefined ? 'en' : language;
}
