// Reads the HTML that web pages, Word and Google Docs put on the clipboard. What the notes can't show becomes plain lines.
import { type Attributes, breakOf, type Run } from './delta';
import { isList, type Kind } from './lines';

const SKIPPED = 'head, script, style, template, noscript, svg, select, [hidden]';
const BLOCKS =
  'p, div, h1, h2, h3, h4, h5, h6, ul, ol, li, dt, dd, tr, pre, hr, blockquote, address, caption, figcaption, summary, ' +
  'section, article, aside, header, footer, nav, main';

/** What an element passes on to its content. */
interface Context {
  kind: Kind;
  attributes: Attributes;
  keepsSpaces: boolean;
}

export function runsOfHtml(html: string): Run[] {
  // The page's content security policy would drop the styles, and report each.
  const inert = html
    .replace(/<style\b[^]*?<\/style>/giu, '')
    .replace(/<[a-z][^<>]*>/giu, (tag) => tag.replace(/(\s)style=/giu, '$1data-style='));
  const reader = new Reader();
  const { body } = new DOMParser().parseFromString(inert, 'text/html');
  reader.read(body, { kind: 'paragraph', attributes: {}, keepsSpaces: body.querySelector('[data-pm-slice]') !== null });
  return reader.runs;
}

const styleOf = (element: Element, property: string): string | undefined =>
  new RegExp(`(?:^|;)\\s*${property}:\\s*([^;]+)`, 'iu').exec(element.getAttribute('data-style') ?? '')?.[1];

/** Word writes a list item as a paragraph that begins with its bullet or number. */
const isWordMarker = (element: Element): boolean => styleOf(element, 'mso-list')?.toLowerCase() === 'ignore';

function kindIn(element: Element, outer: Kind): Kind {
  const level = /^h([1-6])$/u.exec(element.localName)?.[1];
  if (level !== undefined) return `heading${String(Math.min(Number(level), 3))}` as Kind;
  if (element.matches('ul, ol')) return element.matches('ol') ? 'ordered' : 'bullet';
  if (element.matches('li')) return isList(outer) ? outer : 'bullet';
  if (!element.matches('p') || styleOf(element, 'mso-list') === undefined) return outer;
  const marker = [...element.querySelectorAll('span')].find(isWordMarker)?.textContent;
  return marker === undefined ? outer : /\w[.)]|\d/u.test(marker) ? 'ordered' : 'bullet';
}

function contextIn(element: Element, { kind, attributes, keepsSpaces }: Context): Context {
  // Google Docs wraps everything in a <b> whose style turns bold off.
  const [weight, slant] = [styleOf(element, 'font-weight'), styleOf(element, 'font-style')];
  return {
    kind: kindIn(element, kind),
    attributes: {
      bold: weight === undefined ? element.matches('b, strong') || attributes.bold : /bold|[6-9]00/u.test(weight),
      italic: slant === undefined ? element.matches('i, em') || attributes.italic : /italic|oblique/u.test(slant),
      link: element.matches('a') ? element.getAttribute('href')?.trim().replaceAll(' ', '%20') : attributes.link,
    },
    keepsSpaces: keepsSpaces || element.matches('pre') || /^pre|^break/u.test(styleOf(element, 'white-space') ?? ''),
  };
}

class Reader {
  readonly runs: Run[] = [];
  /** The kind of the current line. Absent until it has text. */
  #kind: Kind | undefined;
  /** White space that appears only if more text follows in the line. */
  #space: Run | undefined;

  read(node: Node, outer: Context): void {
    if (node instanceof Text) return this.#add(node.data, outer);
    if (!(node instanceof Element) || node.matches(SKIPPED) || isWordMarker(node)) return;
    if (node.matches('br')) return this.#endLine(this.#kind ?? outer.kind);
    const context = contextIn(node, outer);
    const isBlock = node.matches(BLOCKS);
    if (isBlock) this.#endLine(this.#kind);
    if (node.matches('td, th')) this.#add(' ', { ...outer, keepsSpaces: false });
    if (node.matches('img')) this.#add(node.getAttribute('alt') ?? '', context);
    for (const child of node.childNodes) this.read(child, context);
    // The editor copies an empty line as an empty element.
    const isEmptyLine = context.keepsSpaces && node.matches('p, li') && !node.hasChildNodes();
    if (isBlock) this.#endLine(isEmptyLine ? context.kind : this.#kind);
  }

  #add(data: string, { kind, attributes, keepsSpaces }: Context): void {
    const spaced = keepsSpaces ? data : data.replace(/[ \t\r\n]+/gu, ' ');
    const insert = keepsSpaces ? spaced : spaced.replace(/^ | $/gu, '');
    if (!keepsSpaces && spaced.startsWith(' ')) this.#space ??= { insert: ' ', attributes };
    if (insert === '') return;
    if (this.#space !== undefined && this.#kind !== undefined) this.runs.push(this.#space);
    this.runs.push({ insert, attributes });
    this.#kind ??= kind;
    this.#space = !keepsSpaces && spaced.endsWith(' ') ? { insert: ' ', attributes } : undefined;
  }

  #endLine(kind: Kind | undefined): void {
    if (kind !== undefined) this.runs.push(breakOf(kind));
    this.#kind = this.#space = undefined;
  }
}
