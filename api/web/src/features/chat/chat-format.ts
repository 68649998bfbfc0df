// Finds light formatting in chat messages: **bold**, *italic* or _italic_, `code` and ```code blocks```. Pure. The
// result is plain data, so a message is never interpreted as HTML. Marks that don't form a pair stay as they were typed.
import { segmentsOf, type Segment } from './chat-text';

export interface StyledSegment extends Segment {
  isBold?: boolean;
  isItalic?: boolean;
  /** Code is shown as typed: it has no links, mentions or formatting. */
  code?: 'inline' | 'block';
}

type Style = Pick<StyledSegment, 'isBold' | 'isItalic'>;

/** A code block, or code within a line. The expression takes linear time, as the text is untrusted. */
const CODE = /```([^`]+(?:``?[^`]+)*)```|`([^`\n]+)`/gu;
/** A run of marks, or the end of a line. Emphasis doesn't continue on the next line. */
const MARKS = /(\*+|_+|\n)/u;
/** The styles of the valid marks. Two underscores are none, because of names such as `__init__`. */
const STYLES: Partial<Record<string, Style>> = {
  '*': { isItalic: true },
  _: { isItalic: true },
  '**': { isBold: true },
  '***': { isBold: true, isItalic: true },
};
/** What can stand next to a mark on its outer side. */
const OUTSIDE = /^$|[\s\p{Ps}\p{Pe}\p{Pi}\p{Pf}\p{Extended_Pictographic}"'.,;:!?…*_–—、。，：；！？،؟¿¡]/u;
/** Chinese and Japanese have no spaces between words. Only `**` can stand next to them, as the others occur in names. */
const UNSPACED = /[\p{scx=Han}\p{scx=Hira}\p{scx=Kana}]/u;

/** `names` are those of the mentioned people. */
export function styledSegmentsOf(text: string, names: readonly string[]): StyledSegment[] {
  const pieces: StyledSegment[] = [];
  const addText = (from: number, to?: number): void => {
    for (const segment of segmentsOf(text.slice(from, to), names)) {
      if (!isPlain(segment)) pieces.push(segment);
      else for (const part of segment.text.split(MARKS)) if (part !== '') pieces.push({ text: part });
    }
  };
  let from = 0;
  for (const { 0: whole, 1: block, 2: inline = '', index } of text.matchAll(CODE)) {
    // Some keyboards make it easy to type a backtick as an apostrophe, as in "it`s".
    if (block === undefined && /[\p{sc=Latin}`]/u.test(text.charAt(index - 1))) continue;
    addText(from, index);
    from = index + whole.length;
    if (block === undefined) pieces.push({ text: inline, code: 'inline' });
    else {
      // A block has its own lines, so the line breaks around it would add empty ones.
      if (pieces.at(-1)?.text === '\n') pieces.pop();
      if (text.charAt(from) === '\n') from += 1;
      pieces.push({ text: block.replace(/^\n|\n$/gu, ''), code: 'block' });
    }
  }
  addText(from);
  return joined(withEmphasis(pieces));
}

/** A message without the marks of its formatting. */
export function plainText(text: string): string {
  return styledSegmentsOf(text, [])
    .map((segment) => (segment.code === 'block' ? ` ${segment.text} ` : segment.text))
    .join('')
    .trim();
}

const isPlain = ({ href, isMention, code }: StyledSegment): boolean =>
  href === undefined && isMention === undefined && code === undefined;

/** Removes each pair of marks, and styles the pieces between them. */
function withEmphasis(pieces: StyledSegment[]): StyledSegment[] {
  /** The position of the latest unpaired opening mark of each kind. */
  const open = new Map<string, number>();
  const paired = new Set<number>();
  const textAt = (index: number): string => (pieces[index]?.code === 'block' ? '\n' : (pieces[index]?.text ?? ''));
  pieces.forEach((piece, index) => {
    if (piece.text === '\n' || piece.code === 'block') open.clear();
    const style = isPlain(piece) && /^[*_]/u.test(piece.text) ? STYLES[piece.text] : undefined;
    if (style === undefined) return;
    const before = [...textAt(index - 1).slice(-2)].at(-1) ?? '';
    const [after = ''] = textAt(index + 1);
    const start = open.get(piece.text);
    if (start === undefined || !canClose(piece.text, before, after)) {
      if (canOpen(piece.text, before, after)) open.set(piece.text, index);
      return;
    }
    open.delete(piece.text);
    const inner = pieces.slice(start + 1, index);
    if (!isPhrase(inner.map(({ text }) => text).join(''))) return;
    for (const one of inner) Object.assign(one, style);
    paired.add(start).add(index);
  });
  return pieces.filter((_, index) => !paired.has(index));
}

const isOutside = (mark: string, neighbour: string): boolean =>
  OUTSIDE.test(neighbour) || (mark === '**' && UNSPACED.test(neighbour));

/** A mark next to a closing bracket opens nothing, as in `count(*)` and `(a+b)*c`. */
const canOpen = (mark: string, before: string, after: string): boolean =>
  isOutside(mark, before) && /\S/u.test(after) && !/\p{Pe}/u.test(before + after);

/** A mark next to an opening bracket closes nothing. */
const canClose = (mark: string, before: string, after: string): boolean =>
  isOutside(mark, after) && /\S/u.test(before) && !/\p{Ps}/u.test(before + after);

/** Whether a text is worth emphasising. This rules out faces like `*_*` and patterns like `*.txt,*`. */
const isPhrase = (text: string): boolean => /[\p{L}\p{N}]/u.test(text) && !/^[.,/]|\/$/u.test(text);

/** Joins neighbouring pieces of text that have the same style. */
function joined(pieces: StyledSegment[]): StyledSegment[] {
  const segments: StyledSegment[] = [];
  for (const piece of pieces) {
    const last = segments.at(-1);
    if (last && isPlain(last) && isPlain(piece) && last.isBold === piece.isBold && last.isItalic === piece.isItalic)
      last.text += piece.text;
    else segments.push(piece);
  }
  return segments;
}
