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

/** Adds a run to a line's key. Two lines of one kind with the same key are equal. */
const keyOf = (text: string, { bold, italic, link }: Attributes): string =>
  `${bold === true ? 'b' : ''}${italic === true ? 'i' : ''}${typeof link === 'string' ? link : ''}\n${text}\n`;

const keys = new WeakMap<Node, string>();

function keyOfLine({ node }: Line): string {
  const key = keys.get(node) ?? node.children.map((text) => keyOf(text.textContent, attributesOf(text))).join('');
  keys.set(node, key);
  return key;
}

export function marksOf({ bold, italic, link }: Attributes): Mark[] {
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
  const reusable = new Map(known.map((line) => [keyOfLine(line), line]));
  const lines: Line[] = [];
  let spans: [string, Attributes][] = [];
  let key = '';
  const endLine = (kind: Kind): void => {
    const line = reusable.get(key);
    const content = (): Node[] => spans.map(([text, attributes]) => schema.text(text, marksOf(attributes)));
    lines.push(line?.kind === kind ? line : createLine(kind, content()));
    [spans, key] = [[], ''];
  };
  for (const { insert, attributes = {} } of runs)
    for (const [index, text] of insert.split('\n').entries()) {
      if (index > 0) endLine(kindFrom(attributes));
      if (text === '') continue;
      spans.push([text, attributes]);
      key += keyOf(text, attributes);
    }
  endLine('paragraph');
  return lines;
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
