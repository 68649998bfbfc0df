// Carries a frame's state across a reload of the parent page. If that page has no storage, the user clicks "Join" again.

const KEY = 'plenary.embed.';
/** Browsers round their clocks. */
const TOLERANCE_MS = 1000;
/** The node keeps a participant's place for this long. */
const MAX_RELOAD_MS = 30_000;

/** Call this only as the page unloads, so that a duplicated tab finds nothing. */
export function saveState(path: string, state: unknown): void {
  try {
    sessionStorage.setItem(KEY + path, JSON.stringify({ state, savedAt: Date.now() }));
  } catch {
    // Storage is disabled or full.
  }
}

/** Clears the saved state, and returns it if it was saved during the reload that led to this page. */
export function takeState(path: string): unknown {
  try {
    const saved = JSON.parse(sessionStorage.getItem(KEY + path) ?? '') as { state: unknown; savedAt: number };
    sessionStorage.removeItem(KEY + path);
    const [navigation] = performance.getEntriesByType('navigation') as PerformanceNavigationTiming[];
    // Browsers can report a restored tab as a reload, but only a real reload begins before the old page unloads.
    const isRecent = Date.now() - saved.savedAt < Math.min(performance.now() + TOLERANCE_MS, MAX_RELOAD_MS);
    return navigation?.type === 'reload' && isRecent ? saved.state : undefined;
  } catch {
    return undefined;
  }
}
