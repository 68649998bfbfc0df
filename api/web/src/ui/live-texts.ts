// Translates the texts of code that a call loads on demand.
import { language } from '../text';
import { translateLive } from '../text/live';

/** Changes the groups of `en-live.ts` files themselves, so that components can import them directly. */
export async function translateGroups(groups: Record<string, object>): Promise<void> {
  const translated = { ...groups };
  await translateLive(translated, [language]);
  for (const [name, texts] of Object.entries(groups)) Object.assign(texts, translated[name]);
}
