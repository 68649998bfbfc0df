// Reads the HTML that web pages, Word and Google Docs put on the clipboard. What the notes can't show becomes plain text
// with the same meaning.
import type { Attributes, Run } from './delta';
import { equationText, type Script, scripted } from './equations';
import { isList, type Kind } from './lines';
import { markerOf, type PastedLine, withNumbers } from './numbering';

const SKIPPED = 'head, script, style, template, noscript, svg, select, [hidden], .katex-html';
const BLOCKS =
  'p, div, h1, h2, h3, h4, h5, h6, ul, ol, li, dt, dd, tr, pre, hr, blockquote, address, caption, figcaption, summary, ' +
  'section, article, aside, header, footer, nav, main';

/** What tells the number of Word's list item from a bullet. */
const WORD_NUMBER = /\w[.)]|\d/u;
/** HTML's limit for `colspan`. */
const COLUMNS_MAX = 1_000;

/** The numbering of a list. */
interface Counter {
  next: number;
  step: number;
  style: string;
}

/** What an element passes on to its content. */
interface Context {
  kind: Kind;
  attributes: Attributes;
  keepsSpaces: boolean;
  isStruck: boolean;
  /** Whether it is in a table's cell that has neighbours. */
  isInRow: boolean;
  counter: Counter | undefined;
}

const parsed = (html: string): HTMLElement => new DOMParser().parseFromString(html, 'text/html').body;

export function runsOfHtml(html: string): Run[] {
  // The page's content security policy would drop the styles, and report each.
  const inert = html
    .replace(/<style\b[^]*?<\/style>/giu, '')
    .replace(/<[a-z][^<>]*>/giu, (tag) => tag.replace(/(\s)style=/giu, '$1data-style='));
  const [reader, body] = [new Reader(), parsed(inert)];
  const keepsSpaces = body.querySelector('[data-pm-slice]') !== null;
  reader.read(body, {
    kind: 'paragraph',
    attributes: {},
    keepsSpaces,
    isStruck: false,
    isInRow: false,
    counter: undefined,
  });
  return [...withNumbers(reader.lines), ...reader.rest];
}

const styleOf = (element: Element, property: string): string | undefined =>
  new RegExp(`(?:^|;)\\s*${property}:\\s*([^;]+)`, 'iu').exec(element.getAttribute('data-style') ?? '')?.[1];

/** Word writes a list item as a paragraph that begins with its bullet or number. */
const isWordMarker = (element: Element): boolean => styleOf(element, 'mso-list')?.toLowerCase() === 'ignore';

const wordMarkerOf = (element: Element): string | undefined =>
  element.matches(BLOCKS) && styleOf(element, 'mso-list') !== undefined
    ? [...element.querySelectorAll('span')].find(isWordMarker)?.textContent.trim()
    : undefined;

const isSkipped = (element: Element): boolean =>
  element.matches(SKIPPED) || isWordMarker(element) || styleOf(element, 'mso-hide') === 'all';

function kindIn(element: Element, outer: Kind): Kind {
  const level = /^h([1-6])$/u.exec(element.localName)?.[1];
  if (level !== undefined) return `heading${String(Math.min(Number(level), 3))}` as Kind;
  if (element.matches('ul, ol')) return element.matches('ol') ? 'ordered' : 'bullet';
  if (element.matches('li')) return isList(outer) ? outer : 'bullet';
  const marker = wordMarkerOf(element);
  return marker === undefined ? outer : WORD_NUMBER.test(marker) ? 'ordered' : 'bullet';
}

function contextIn(element: Element, { kind, attributes, keepsSpaces, isStruck, isInRow, counter }: Context): Context {
  // Google Docs wraps everything in a <b> whose style turns bold off.
  const [weight, slant] = [styleOf(element, 'font-weight'), styleOf(element, 'font-style')];
  const decoration = styleOf(element, 'text-decoration(?:-line)?') ?? '';
  return {
    kind: isInRow ? kind : kindIn(element, kind),
    attributes: {
      bold: weight === undefined ? element.matches('b, strong') || attributes.bold : /bold|[6-9]00/u.test(weight),
      italic: slant === undefined ? element.matches('i, em') || attributes.italic : /italic|oblique/u.test(slant),
      link: element.matches('a') ? element.getAttribute('href')?.trim().replaceAll(' ', '%20') : attributes.link,
    },
    keepsSpaces: keepsSpaces || element.matches('pre') || /^pre|^break/u.test(styleOf(element, 'white-space') ?? ''),
    isStruck: isStruck || element.matches('s, strike, del, .msoDel') || decoration.includes('line-through'),
    isInRow: isInRow || (element.matches('td, th') && !element.matches(':only-child')),
    counter: element.matches('ol') ? counterOf(element) : element.matches('ul') ? undefined : counter,
  };
}

/** Whether an element is raised or lowered text whose meaning depends on that. A footnote's `[1]` needs no mark. */
function scriptOf(element: Element): Script | undefined {
  const position = styleOf(element, 'vertical-align') ?? '';
  const isRaised = element.matches('sup') || position.startsWith('super');
  if (!isRaised && !element.matches('sub') && !position.startsWith('sub')) return undefined;
  return /^(?!\s*\[).*[\p{L}\p{N}]/su.test(element.textContent) ? (isRaised ? '^' : '_') : undefined;
}

const integerOf = (element: Element, name: string): number | undefined =>
  /^\s*-?\d+\s*$/u.test(element.getAttribute(name) ?? '') ? Number(element.getAttribute(name)) : undefined;

function counterOf(list: Element): Counter {
  const step = list.hasAttribute('reversed') ? -1 : 1;
  const next = integerOf(list, 'start') ?? (step < 0 ? list.children.length : 1);
  return { next, step, style: styleOf(list, 'list-style-type') ?? list.getAttribute('type') ?? '' };
}

/** The number of an element that begins a numbered item. Counts the item. */
function takeMarker(element: Element, counter: Counter | undefined): string | undefined {
  if (!element.matches('li') || counter === undefined) return wordMarkerOf(element)?.match(WORD_NUMBER)?.input;
  const number = integerOf(element, 'value') ?? counter.next;
  counter.next = number + counter.step;
  return markerOf(number, styleOf(element, 'list-style-type') ?? counter.style);
}

class Reader {
  readonly lines: PastedLine[] = [];
  #runs: Run[] = [];
  /** The kind of the current line. Absent until it has text. */
  #kind: Kind | undefined;
  /** The number of the item whose first line is being read. */
  #marker: string | undefined;
  /** White space that appears only if more text follows in the line. */
  #space: Run | undefined;

  read(node: Node, outer: Context): void {
    if (node instanceof Text) return this.#add(node.data, outer);
    if (node instanceof Comment) return this.#addWordEquation(node.data, outer);
    if (!(node instanceof Element) || isSkipped(node)) return;
    if (node.matches('br')) return this.#break(this.#kind ?? outer.kind, outer);
    const [context, script] = [contextIn(node, outer), scriptOf(node)];
    if (node.matches('math')) return this.#add(equationText(node), context);
    if (script !== undefined)
      return this.#add(
        node.textContent.replace(/\S(?:.*\S)?/su, (text) => scripted(script, text)),
        context,
      );
    const isBlock = node.matches(BLOCKS);
    if (isBlock) this.#break(this.#kind, outer);
    const marker = takeMarker(node, outer.counter);
    if (marker !== undefined && outer.isInRow) this.#add(`${marker} `, context);
    else if (marker !== undefined) this.#marker = [this.#marker, marker].join(' ').trim();
    if (node.matches('img')) this.#add(node.getAttribute('alt') ?? '', context);
    for (const child of node.childNodes) this.read(child, context);
    if (node.matches('td, th') && node.nextElementSibling !== null) this.#endCell(node, outer);
    // The editor copies an empty line as an empty element.
    const isEmptyLine = context.keepsSpaces && node.matches('p, li') && !node.hasChildNodes();
    if (isBlock) this.#break(isEmptyLine ? context.kind : this.#kind, outer);
    if (marker !== undefined) this.#marker = undefined;
  }

  /** Word puts an equation into a comment, and shows a picture of it that only Word can load. */
  #addWordEquation(comment: string, context: Context): void {
    const markup = /^\[if gte msEquation \d+\]>(.*)<!\[endif\]$/su.exec(comment)?.[1];
    if (markup !== undefined) this.#add(equationText(parsed(markup)), context);
  }

  #add(data: string, { kind, attributes, keepsSpaces, isStruck }: Context): void {
    const spaced = keepsSpaces ? data : data.replace(/[ \t\r\n]+/gu, ' ');
    const text = keepsSpaces ? spaced : spaced.replace(/^ | $/gu, '');
    if (!keepsSpaces && spaced.startsWith(' ')) this.#space ??= { insert: ' ', attributes };
    if (text === '') return;
    const isAtStart = this.#kind === undefined || this.#runs.at(-1)?.insert.endsWith('\t') === true;
    if (this.#space !== undefined && !isAtStart) this.#runs.push(this.#space);
    this.#runs.push({ insert: isStruck ? text.replace(/\S(?:.*\S)?/gu, '~~$&~~') : text, attributes });
    this.#kind ??= kind;
    this.#space = !keepsSpaces && spaced.endsWith(' ') ? { insert: ' ', attributes } : undefined;
  }

  #endCell(cell: Element, { kind }: Context): void {
    const columns = Math.min(Math.max(integerOf(cell, 'colspan') ?? 1, 1), COLUMNS_MAX);
    this.#runs.push({ insert: '\t'.repeat(columns) });
    this.#kind ??= kind;
  }

  /** Ends a line of this kind, if there is one. A table's row stays one line. */
  #break(kind: Kind | undefined, { isInRow }: Context): void {
    this.#space = isInRow ? { insert: ' ' } : undefined;
    if (isInRow || kind === undefined) return;
    // An item's further lines would get numbers of their own.
    const isFurther = kind === 'ordered' && this.#marker === undefined;
    this.lines.push({ kind: isFurther ? 'paragraph' : kind, runs: this.#runs, marker: this.#marker });
    [this.#runs, this.#kind, this.#marker] = [[], undefined, undefined];
  }

  /** The text that no block has ended. */
  get rest(): Run[] {
    return this.#runs;
  }
}
