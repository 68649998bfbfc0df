// Keeps typed characters away from the call's shortcuts, where an M would turn on the microphone.

/** After this long without a key, the user has noticed that the editor is gone. */
const PAUSE_MS = 2_000;

/** The editor can be locked, or vanish, in the middle of a sentence. */
export class TypingGuard {
  #typedAt = -Infinity;

  /** Takes each key that is pressed in the editor. */
  onkeydown(event: KeyboardEvent): void {
    if (event.key === 'Escape' || event.key === 'Tab') this.#typedAt = -Infinity;
    if (event.key.length > 1 || event.ctrlKey || event.metaKey) return;
    this.#typedAt = performance.now();
    event.stopPropagation();
  }

  /** Once the editor is gone, takes the keys of the whole page until the user pauses. */
  outlastEditor(): void {
    const listener = (event: KeyboardEvent): void => {
      if (performance.now() - this.#typedAt < PAUSE_MS) this.onkeydown(event);
      else removeEventListener('keydown', listener, true);
    };
    addEventListener('keydown', listener, true);
  }
}
