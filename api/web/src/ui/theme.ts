// The theme that `styles/theme.js` has set, for code that can't use style sheets.
import { createSubscriber } from 'svelte/reactivity';

const subscribe = createSubscriber((update) => {
  const observer = new MutationObserver(update);
  observer.observe(document.documentElement, { attributeFilter: ['data-theme'] });
  return () => observer.disconnect();
});

/** Effects that call this run again when the theme changes. */
export function isDarkTheme(): boolean {
  subscribe();
  return document.documentElement.dataset['theme'] === 'dark';
}
