// Sets `data-theme` on the root element to `light` or `dark`. This script runs before the first paint, so it can't import
// `devices/prefs.ts`.
{
  const system = matchMedia('(prefers-color-scheme: dark)');
  const apply = (chosen) => {
    const isDark = chosen === 'dark' || (chosen !== 'light' && system.matches);
    document.documentElement.dataset.theme = isDark ? 'dark' : 'light';
  };
  const restore = () => {
    try {
      apply(JSON.parse(localStorage.getItem(`${top === self ? '' : 'frame.'}plenary.prefs`)).theme);
    } catch {
      // Nothing is stored, or storage is disabled.
      apply();
    }
  };
  restore();
  system.addEventListener('change', restore);
  // The first event comes from other tabs, the second from `ui/ThemeChoice.svelte`.
  addEventListener('storage', restore);
  addEventListener('themechoice', ({ detail }) => apply(detail));
}
