// Converts between lines and Quill's deltas, the format of the shared text. A line's attributes are on the line break that
// ends it, and the text after the last line break is a paragraph.
import type { Mark, Node } from 'prosemirror-model';

import { isAddress } from './address';
import { createLine, isList, type Kind, type Line } from './lines';
import { schema } from './schema';

export type Attributes = Partial<Record<'header' | 'list' | 'bold' | 'italic' | 'link', unknown>>;

export interface Run {
  insert: string;
  attributes?: Attributes;
}

/** A line that is being read. */
interface Draft {
  kind: Kind;
  spans: Required<Run>[];
  key: string;
}

/** One long link can span many lines, so keys have its number instead. */
const linkNumbers = new Map<string, number>();

function numberOf(link: string): string {
  if (!linkNumbers.has(link)) linkNumbers.set(link, linkNumbers.size);
  return String(linkNumbers.get(link));
}

/** Adds a run to a line's key. Two lines of one kind with the same key are equal. */
const keyOf = (text: string, { bold, italic, link }: Attributes): string =>
  `${bold === true ? 'b' : ''}${italic === true ? 'i' : ''}${typeof link === 'string' ? numberOf(link) : ''}\n${text}\n`;

const keys = new WeakMap<Node, string>();

function keyOfLine({ node }: Line): string {
  let key = keys.get(node);
  if (key === undefined)
    keys.set(node, (key = node.children.map((text) => keyOf(text.textContent, attributesOf(text))).join('')));
  return key;
}

function marksOf({ bold, italic, link }: Attributes): Mark[] {
  return [
    ...(isAddress(link) ? [schema.marks.link.create({ href: link })] : []),
    ...(bold === true ? [schema.marks.bold.create()] : []),
    ...(italic === true ? [schema.marks.italic.create()] : []),
  ];
}

function attributesOf({ marks }: Node): Attributes {
  return Object.fromEntries(marks.map(({ type, attrs }) => [type.name, attrs['href'] ?? true]));
}

function kindFrom({ header, list }: Attributes): Kind {
  if (header === 1 || header === 2 || header === 3) return `heading${String(header)}` as Kind;
  return list === 'bullet' || list === 'ordered' ? list : 'paragraph';
}

/** The line break that ends a line. It names both attributes, since a heading can hide a list's. */
export function breakOf(kind: Kind): Required<Run> {
  const header = kind.startsWith('heading') ? Number(kind.at(-1)) : null;
  return { insert: '\n', attributes: { header, list: isList(kind) ? kind : null } };
}

/** Reads a whole text. It reuses the nodes of `known`, so that the view needn't compare unchanged lines. */
export function linesFrom(runs: readonly Run[], known: readonly Line[] = []): Line[] {
  const begin = (): Draft => ({ kind: 'paragraph', spans: [], key: '' });
  let draft = begin();
  const drafts = [draft];
  for (const { insert, attributes = {} } of runs)
    insert.split('\n').forEach((text, index) => {
      if (index > 0) {
        draft.kind = kindFrom(attributes);
        drafts.push((draft = begin()));
      }
      if (text === '') return;
      draft.spans.push({ insert: text, attributes });
      draft.key += keyOf(text, attributes);
    });
  return drafts.map(({ kind, spans, key }, index) => {
    const isEqual = (line: Line | undefined): boolean => line?.kind === kind && keyOfLine(line) === key;
    // An unchanged line is nearly always as far from the start, or from the end, as it was.
    const same = [known[index], known[index + known.length - drafts.length]].find(isEqual);
    return (
      same ??
      createLine(
        kind,
        spans.map(({ insert, attributes }) => schema.text(insert, marksOf(attributes))),
      )
    );
  });
}

/** The runs of the lines, without a line break after the last one. */
export function runsOf(lines: readonly Line[]): Required<Run>[] {
  return lines
    .flatMap(({ kind, node }) => [
      ...node.children.map((text) => ({ insert: text.textContent, attributes: attributesOf(text) })),
      breakOf(kind),
    ])
    .slice(0, -1);
}
