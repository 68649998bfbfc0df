// Inserts what the user pastes or drops.
import type { Fragment } from 'prosemirror-model';
import type { Transaction } from 'prosemirror-state';

import { findAddresses } from './address';
import { linesFrom, type Run } from './delta';
import { runsOfHtml } from './html';
import { createLine, isList, type Line, linesOf, offsetAt, replaceLines } from './lines';
import { schema } from './schema';

/** In UTF-16 units. More is a mistake, and would fill the notes for everyone. */
export const MAX_PASTE = 200_000;

/** Marks the web addresses in a run as links. */
function withLinks({ insert, attributes = {} }: Run): Run[] {
  let end = 0;
  const runs = (typeof attributes.link === 'string' ? [] : findAddresses(insert)).flatMap(({ from, to, href }) => [
    { insert: insert.slice(end, from), attributes },
    { insert: insert.slice(from, (end = to)), attributes: { ...attributes, link: href } },
  ]);
  return [...runs, { insert: insert.slice(end), attributes }];
}

function cleaned({ insert, attributes = {} }: Run): Run {
  return { insert: insert.replace(/\r\n?|[\v\f\u2028\u2029]/gu, '\n').replace(/[^\P{Cc}\n\t]/gu, ''), attributes };
}

/** Returns false, and changes nothing, if the content is too long. */
export function paste(tr: Transaction, { html, text }: { html: string; text: string }): boolean {
  if (text.length > MAX_PASTE) return false;
  const rich = html === '' ? [] : runsOfHtml(html);
  const runs = (rich.length > 0 ? rich : [{ insert: text }]).map(cleaned);
  if (runs.reduce((sum, { insert }) => sum + insert.length, 0) > MAX_PASTE) return false;

  const [address] = findAddresses(text.trim());
  const { from, to } = tr.selection;
  if (from < to && address?.from === 0 && address.to === text.trim().length) {
    tr.addMark(from, to, schema.marks.link.create({ href: address.href }));
  } else if (runs.some(({ insert }) => insert !== '')) {
    const lines = linesFrom(runs.flatMap(withLinks));
    // The end of the last element is not a line break that the user copied.
    if (rich.at(-1)?.insert === '\n') lines.pop();
    insertLines(tr.deleteSelection(), lines);
  }
  return true;
}

/**
 * The first pasted line continues the text before the caret, and the text after the caret continues the last one. But the
 * items of a numbered list keep their own lines, and so their numbers.
 */
function insertLines(tr: Transaction, content: readonly Line[]): void {
  const lines = linesOf(tr.doc);
  const caret = offsetAt(tr.doc, tr.selection.from);
  const index = lines.findLastIndex(({ offset }) => offset <= caret);
  const target = lines[index];
  if (target === undefined) return;
  const [head, tail] = [
    target.node.content.cut(0, caret - target.offset),
    target.node.content.cut(caret - target.offset),
  ];
  const apart = (line: Line | undefined, neighbour: Fragment): Line[] =>
    content.length > 1 && line?.kind === 'ordered' && target.kind !== 'ordered' && neighbour.size > 0
      ? [createLine(target.kind)]
      : [];
  const pasted = [...apart(content[0], head), ...content, ...apart(content.at(-1), tail)];
  const inserted = pasted.map(({ kind, node }, place) => {
    const [before, after] = [place === 0 ? head : undefined, place === pasted.length - 1 ? tail : undefined];
    const joined = [before, node.content, after].flatMap((part?: Fragment) => part?.content ?? []);
    const keepsKind = joined.length > node.childCount || (kind === 'paragraph' && (place === 0 || isList(target.kind)));
    return createLine(keepsKind ? target.kind : kind, joined);
  });
  const length = pasted.reduce((sum, { node }) => sum + node.content.size + 1, -1);
  replaceLines(tr, [...lines.slice(0, index), ...inserted, ...lines.slice(index + 1)], caret + length);
}
