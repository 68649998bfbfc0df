// Watches for a camera or microphone that the system mutes, as phones do during a telephone call.

/** Chromium also mutes a camera whose frames are late, so a shorter mute is ignored. */
export const MUTE_DELAY_MS = 1000;

/**
 * Reports when the system mutes or unmutes a device. Phones don't always unmute it, so `reopen` is called if it stays
 * muted after the user has returned to the page: once for each return, because a device with a mute switch opens muted.
 * Returns a function that stops watching.
 *
 * Not for screens and canvases, which Chromium mutes whenever their picture stands still.
 */
export function watchSystemMute(
  track: MediaStreamTrack,
  changed: (isMuted: boolean) => void,
  reopen: () => void,
): () => void {
  const listeners = new AbortController();
  const { signal } = listeners;
  const page = globalThis.document as Document | undefined;
  let isReported = false;
  let timer: ReturnType<typeof setTimeout> | undefined;

  const report = (isMuted: boolean): void => {
    if (isMuted !== isReported) changed((isReported = isMuted));
  };
  const check = (hasReturned: boolean): void => {
    clearTimeout(timer);
    if (!track.muted) return report(false);
    timer = setTimeout(() => {
      report(true);
      if (hasReturned && !signal.aborted) reopen();
    }, MUTE_DELAY_MS);
  };

  for (const type of ['mute', 'unmute']) track.addEventListener(type, () => check(false), { signal });
  page?.addEventListener('visibilitychange', () => check(!page.hidden), { signal });
  check(false);
  return () => {
    listeners.abort();
    clearTimeout(timer);
  };
}
