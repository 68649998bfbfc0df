/** Announces a text to screen readers in the open `Dialog`, if there is one. It silences the live regions around it. */
export function announceInDialog(words: string): void {
  for (const region of document.querySelectorAll('dialog[open] > [aria-live]')) region.textContent = words;
}
