// Input methods, with which people write Chinese, Japanese, Korean and other languages.

/** Whether a key belongs to an input method, where Enter confirms a word and Escape discards it. */
export function isComposing(event: KeyboardEvent): boolean {
  // Safari sends that key after the composition has ended, and only this code tells: https://webkit.org/b/165004
  return event.isComposing || event.keyCode === 229;
}
