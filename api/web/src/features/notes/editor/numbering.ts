// Keeps the numbers of pasted lists. The notes number each list from 1, and have only one level.
import { breakOf, type Run } from './delta';
import type { Kind } from './lines';

export interface PastedLine {
  kind: Kind;
  runs: Run[];
  /** The number that its source showed, such as `3.` or `b)`. */
  marker: string | undefined;
}

const ROMAN = Object.entries({
  m: 1000,
  cm: 900,
  d: 500,
  cd: 400,
  c: 100,
  xc: 90,
  l: 50,
  xl: 40,
  x: 10,
  ix: 9,
  v: 5,
  iv: 4,
  i: 1,
});

function roman(number: number): string {
  const [digits, value] = ROMAN.find(([, value]) => value <= number) ?? [];
  return digits === undefined || value === undefined ? '' : digits + roman(number - value);
}

const letters = (number: number): string =>
  number < 1 ? '' : letters(Math.floor((number - 1) / 26)) + String.fromCharCode(97 + ((number - 1) % 26));

/** `style` is the attribute `type`, or the property `list-style-type`. */
export function markerOf(number: number, style: string): string {
  const spell = /^a$|alpha|latin/iu.test(style) ? letters : /^i$|roman/iu.test(style) ? roman : String;
  // Browsers, too, show digits beyond the range of Roman numerals.
  const text = number >= 1 && number < 4_000 ? spell(number) : String(number);
  return `${/^[AI]$|upper/u.test(style) ? text.toUpperCase() : text}.`;
}

/** Joins lines. If the notes would show any item with another number, all items get their numbers as text. */
export function withNumbers(lines: readonly PastedLine[]): Run[] {
  let count = 0;
  const isKept = lines.every(({ kind, marker }) => {
    count = kind === 'ordered' ? count + 1 : 0;
    return marker === undefined || marker.replace(/[.)]$/u, '') === String(count);
  });
  return lines.flatMap(({ kind, runs, marker }) =>
    marker === undefined || (isKept && kind === 'ordered')
      ? [...runs, breakOf(kind)]
      : [{ insert: `${marker} ` }, ...runs, breakOf(kind === 'ordered' ? 'paragraph' : kind)],
  );
}
