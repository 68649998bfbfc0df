// The text of a page, for screen readers.
import { SLIDE_LIMITS } from '@plenary/client';

/** Joins the runs of text that pdf.js finds, and cuts the result to the server's limit. */
export function textOf(runs: readonly { str: string; hasEOL: boolean }[]): string {
  const text = runs
    .map(({ str, hasEOL }) => str.replace(/\p{Cc}/gu, ' ') + (hasEOL ? '\n' : ''))
    .join('')
    .trim();
  // This stops before a character that doesn't fit.
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(SLIDE_LIMITS.textBytes));
  return text.slice(0, read);
}

export const linesOf = (text: string): string[] => text.split('\n').filter((line) => line.trim() !== '');
