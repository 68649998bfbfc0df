// The text of a page, for screen readers.
import { SLIDE_LIMITS } from '@plenary/client';

/** A piece of a line, as pdf.js finds it. */
interface Run {
  str: string;
  hasEOL: boolean;
  /** The matrix that places it on the page. */
  transform?: readonly number[];
}

/** A letter of a script that runs from right to left. Their digits don't. */
const RIGHT_TO_LEFT = /(?=\p{L})[\p{sc=Arabic}\p{sc=Hebrew}\p{sc=Syriac}\p{sc=Thaana}]/gu;

/** Ligatures and the positional shapes of Arabic letters, which screen readers don't take for letters. */
const PRESENTATION_FORMS = /[\uFB00-\uFDFF\uFE70-\uFEFC]+/gu;

/** Joins the runs of text that pdf.js finds, and cuts the result to the server's limit. */
export function textOf(runs: readonly Run[]): string {
  const lines: Run[][] = [[]];
  for (const run of runs) {
    lines.at(-1)?.push(run);
    if (run.hasEOL) lines.push([]);
  }
  const text = lines
    .map((line) =>
      inReadingOrder(line)
        .join('')
        .replace(/\p{Cc}/gu, ' ')
        .replace(PRESENTATION_FORMS, (forms) => forms.normalize('NFKC')),
    )
    .join('\n')
    .trim();
  // This stops before a character that doesn't fit.
  const { read } = new TextEncoder().encodeInto(text, new Uint8Array(SLIDE_LIMITS.textBytes));
  return text.slice(0, read);
}

/**
 * pdf.js orders the letters within a run, but leaves the runs in the order in which they are painted. Many programs
 * paint from left to right in any script, and Chromium makes a run of almost every Arabic letter.
 */
function inReadingOrder(line: readonly Run[]): string[] {
  const texts = line.map(({ str }) => str);
  const rightToLeft = line.filter(({ str }) => kindOf(str) === 'R');
  const compared = rightToLeft.length > 1 ? rightToLeft : line.filter(({ str }) => str.trim() !== '');
  if (rightToLeft.length === 0 || placeOf(compared[0]) >= placeOf(compared.at(-1))) return texts;
  const count = (letters: RegExp): number => texts.join('').match(letters)?.length ?? 0;
  return 2 * count(RIGHT_TO_LEFT) >= count(/\p{L}/gu)
    ? withReversed(texts.reverse(), /[LD](?:[LDN]*[LD])?/gu)
    : withReversed(texts, /R(?:[RDN]*R)?/gu);
}

/** Right to left, left to right, digits or neutral. */
function kindOf(text: string): 'R' | 'L' | 'D' | 'N' {
  if (text.search(RIGHT_TO_LEFT) >= 0) return 'R';
  if (/\p{L}/u.test(text)) return 'L';
  return /\p{N}/u.test(text) ? 'D' : 'N';
}

/** Reverses each sequence of texts whose kinds match. */
function withReversed(texts: string[], kinds: RegExp): string[] {
  for (const { index, 0: match } of texts.map(kindOf).join('').matchAll(kinds))
    texts.splice(index, match.length, ...texts.slice(index, index + match.length).reverse());
  return texts;
}

/** A run's position along its baseline, which may be rotated. */
function placeOf(run: Run | undefined): number {
  const [a = 1, b = 0, , , x = 0, y = 0] = run?.transform ?? [];
  return (a * x + b * y) / Math.hypot(a, b);
}

export const linesOf = (text: string): string[] => text.split('\n').filter((line) => line.trim() !== '');
