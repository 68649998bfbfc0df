// Handles autoplay policies: browsers block sound, and some phones also video, until the user interacts with the page.
// Operating systems also pause playback for a phone call or when headphones are removed, and don't resume it.

/**
 * Events that can give a page user activation (HTML, "activation triggering input event"). Assistive technology may
 * send only the click.
 */
const ACTIVATING_EVENTS = ['pointerup', 'keydown', 'click'] as const;
/**
 * The delay before a paused element is resumed. Without the delay, a system that pauses the element every time would
 * cause a busy loop.
 */
const RESUME_AFTER_MS = 250;

/** Calls `callback` at the next user interaction. Returns a function that cancels it. */
export function onNextInteraction(callback: () => void): () => void {
  const controller = new AbortController();
  const listener = (): void => {
    controller.abort();
    callback();
  };
  for (const type of ACTIVATING_EVENTS) addEventListener(type, listener, { signal: controller.signal });
  return () => controller.abort();
}

/**
 * Plays a live stream, now or as soon as the browser allows it, and again whenever it is paused. Returns a function
 * that stops trying.
 */
export function playWhenAllowed(element: HTMLMediaElement): () => void {
  const controller = new AbortController();
  const { signal } = controller;
  let cancel = (): void => undefined;
  const start = (): void =>
    void element.play().catch(() => {
      cancel();
      if (!signal.aborted) cancel = onNextInteraction(start);
    });
  const resume = (): void => {
    // Don't resume an element with controls, since the user may have paused it.
    if (!signal.aborted && element.paused && !element.ended && !element.controls) start();
  };
  element.addEventListener('pause', () => setTimeout(resume, RESUME_AFTER_MS), { signal });
  addEventListener('visibilitychange', resume, { signal });
  start();
  return () => {
    controller.abort();
    cancel();
  };
}

/** Plays a stream in an element, until the returned function is called. */
export function playStream(element: HTMLMediaElement, stream: MediaStream): () => void {
  element.srcObject = stream;
  // Phones in power-saving mode ignore `autoplay`.
  const stop = playWhenAllowed(element);
  return () => {
    stop();
    element.srcObject = null;
  };
}
