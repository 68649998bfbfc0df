// Loads the translation before the rest of the page, since many modules read their texts when they are imported. The
// browser fetches the rest at the same time (`early.plugin.ts`).
import { loadTranslation } from './text/translation';
import './styles/tokens.css';
import './styles/base.css';

// Safari 16 has bugs with top-level `await`.
void loadTranslation().then(() => import('./start'));
