// The editor's document as a flat list of lines, which is how the shared text stores it.
//
// An *offset* counts the UTF-16 units of the shared text, with one for each line break. A *position* is ProseMirror's.
import type { Fragment, Node } from 'prosemirror-model';
import { TextSelection, type Transaction } from 'prosemirror-state';

import { schema } from './schema';

export type Kind = 'paragraph' | 'heading1' | 'heading2' | 'heading3' | 'bullet' | 'ordered';

export interface Line {
  kind: Kind;
  node: Node;
}

export const isList = (kind: string): kind is 'bullet' | 'ordered' => kind === 'bullet' || kind === 'ordered';

export function createLine(kind: Kind, content?: Fragment | readonly Node[]): Line {
  const { item, paragraph, heading } = schema.nodes;
  if (isList(kind)) return { kind, node: item.create(null, content) };
  if (kind === 'paragraph') return { kind, node: paragraph.create(null, content) };
  return { kind, node: heading.create({ level: Number(kind.at(-1)) }, content) };
}

/** The kind of the lines of a top-level node. */
export function kindOf({ type, attrs }: Node): Kind {
  return (type === schema.nodes.heading ? `heading${String(attrs['level'])}` : type.name) as Kind;
}

/** A line with the position and the offset of its first character. */
type PlacedLine = Line & { position: number; offset: number };

/** Each edit asks for the lines of a document several times. */
const linesByDoc = new WeakMap<Node, readonly PlacedLine[]>();

export function linesOf(doc: Node): readonly PlacedLine[] {
  const cached = linesByDoc.get(doc);
  if (cached !== undefined) return cached;
  const lines: PlacedLine[] = [];
  linesByDoc.set(doc, lines);
  let offset = 0;
  doc.forEach((block, start) => {
    const kind = kindOf(block);
    const add = (node: Node, position: number): void => {
      lines.push({ kind, node, position, offset });
      offset += node.content.size + 1;
    };
    if (block.isTextblock) add(block, start + 1);
    else block.forEach((item, inList) => add(item, start + inList + 2));
  });
  return lines;
}

export function docOf(lines: readonly Line[]): Node {
  const blocks: Node[] = [];
  let items: Node[] = [];
  for (const [index, { kind, node }] of lines.entries()) {
    (isList(kind) ? items : blocks).push(node);
    if (!isList(kind) || lines[index + 1]?.kind === kind) continue;
    blocks.push(schema.nodes[kind].create(null, items));
    items = [];
  }
  return schema.nodes.doc.create(null, blocks);
}

export function offsetAt(doc: Node, position: number): number {
  const line = linesOf(doc).findLast((line) => line.position <= position);
  return line === undefined ? 0 : line.offset + Math.min(position - line.position, line.node.content.size);
}

export function positionAt(doc: Node, offset: number): number {
  const line = linesOf(doc).findLast((line) => line.offset <= offset);
  return line === undefined ? 0 : line.position + Math.min(offset - line.offset, line.node.content.size);
}

/**
 * Makes `lines` the document and selects between two offsets. The view then redraws only the lines that differ, and
 * leaves the text of a running composition alone.
 */
export function replaceLines(tr: Transaction, lines: readonly Line[], anchor: number, head = anchor): Transaction {
  const [old, wanted] = [tr.doc.children, docOf(lines).children];
  const shorter = Math.min(old.length, wanted.length);
  const isSame = (index: number): boolean => old.at(index)?.eq(wanted.at(index) as Node) === true;
  let [before, after, from, to] = [0, 0, 0, tr.doc.content.size];
  while (before < shorter && isSame(before)) from += old[before++]?.nodeSize ?? 0;
  while (before + after < shorter && isSame(-after - 1)) to -= old.at(-++after)?.nodeSize ?? 0;
  if (before === old.length && before === wanted.length) return tr;
  tr.replaceWith(from, to, wanted.slice(before, wanted.length - after));
  return tr.setSelection(TextSelection.create(tr.doc, positionAt(tr.doc, anchor), positionAt(tr.doc, head)));
}
