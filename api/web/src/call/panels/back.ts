// Lets a phone's Back gesture close a sheet. It would otherwise leave the call.

/** Resolves once the history entry of the previous sheet is gone. */
let removal: Promise<unknown> = Promise.resolve();

const hasEntry = (): boolean => (history.state as { panel?: boolean } | null)?.panel === true;

/** Adds a history entry, which the returned function removes unless the user has gone back. */
export function closeOnBack(close: () => void): () => void {
  const stop = new AbortController();
  let isListening = false;
  void removal.then(() => {
    if (stop.signal.aborted) return;
    // A reload keeps the entry.
    if (!hasEntry()) history.pushState({ ...history.state, panel: true }, '');
    addEventListener('popstate', close, { signal: stop.signal });
    isListening = true;
  });
  return () => {
    stop.abort();
    if (!isListening || !hasEntry()) return;
    removal = new Promise((resolve) => addEventListener('popstate', resolve, { once: true }));
    history.back();
  };
}
