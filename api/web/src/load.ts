// Loads the translation before `main.ts` runs, since many modules read their texts when they are imported.
import { loadTranslation } from './text/translation';

// The browser is already fetching `main.ts` through this link (`early.plugin.ts`). An import that the bundler can see
// would make it split the page into twice as many files.
const main = document.querySelector<HTMLLinkElement>('link[data-main]');
if (main === null) throw new Error('index.html has no link to main.ts');

// Safari 16 has bugs with top-level `await`.
void loadTranslation().then(() => import(/* @vite-ignore */ main.href));
