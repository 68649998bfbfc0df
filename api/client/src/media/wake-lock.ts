// Keeps the screen on. A phone that locks its screen stops the camera, and often the call.

/** Holds a wake lock where the browser allows it, until the returned function is called. */
export function keepScreenOn(): () => void {
  if (!('wakeLock' in navigator)) return () => undefined;
  const controller = new AbortController();
  const { signal } = controller;
  const acquire = (): void => {
    if (document.visibilityState !== 'visible') return;
    navigator.wakeLock.request('screen').then(
      (lock) => {
        const release = (): void => void lock.release();
        if (signal.aborted) release();
        else signal.addEventListener('abort', release);
      },
      // Browsers refuse when the battery is low.
      () => undefined,
    );
  };
  // Browsers release the lock when the page is hidden.
  document.addEventListener('visibilitychange', acquire, { signal });
  acquire();
  return () => controller.abort();
}
