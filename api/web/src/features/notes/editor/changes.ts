// Turns a ProseMirror transaction into changes to the shared text.
//
// Invariant: a character that stays is never deleted and inserted again. Its Yjs id says who wrote it, and erasing an
// author depends on that.
import type { Node } from 'prosemirror-model';
import type { Transaction } from 'prosemirror-state';
import { AddMarkStep, RemoveMarkStep } from 'prosemirror-transform';

import { type Attributes, breakOf, type Run, runsOf } from './delta';
import { linesOf } from './lines';

/** `at` is an offset in the text as the previous changes have left it. */
export type Change = { at: number } & (
  { insert: string; attributes: Attributes } | { retain: number; attributes: Attributes } | { delete: number }
);

type Runs = Required<Run>[];

/** Long changes are split into pieces of this many UTF-16 units, so that they can go into several updates. */
const PIECE = 2000;

/** `caret` is the offset where the user was editing. It decides which of several equal characters is the new one. */
export function changesOf(tr: Transaction, caret: number): Change[] {
  // Each step is compared separately, or dragging a word would replace all that is between its two places.
  const docs = tr.docs.filter((_, index) => {
    const previous = tr.steps[index - 1];
    return !(previous instanceof AddMarkStep || previous instanceof RemoveMarkStep);
  });
  const versions = [...docs, tr.doc].map((doc) => runsOf(linesOf(doc)));
  const changes = versions.slice(1).flatMap((runs, index) => compare(versions[index] ?? [], runs, caret));
  return [...changes, ...finalBreak(tr.doc)];
}

/** Only a line break can make the last line a heading or a list item. */
function finalBreak(doc: Node): Change[] {
  const last = linesOf(doc).at(-1);
  if (last === undefined || last.kind === 'paragraph') return [];
  return [{ at: last.offset + last.node.content.size, ...breakOf(last.kind) }];
}

function compare(old: Runs, wanted: Runs, caret: number): Change[] {
  const [oldText, text] = [textOf(old), textOf(wanted)];
  const [start, kept] = commonEnds(oldText, text, caret);
  const [oldEnd, end] = [oldText.length - kept, text.length - kept];
  return [
    ...formats(slice(old, 0, start), slice(wanted, 0, start), 0),
    ...piecesOf(oldText.slice(start, oldEnd)).map(({ length }) => ({ at: start, delete: length })),
    ...insertions(slice(wanted, start, end), start),
    ...formats(slice(old, oldEnd), slice(wanted, end), end),
  ];
}

const textOf = (runs: Runs): string => runs.map(({ insert }) => insert).join('');
const splitsPair = (text: string, offset: number): boolean => (text.codePointAt(offset - 1) ?? 0) > 0xffff;

/** The lengths of the common prefix and suffix, which don't overlap. */
function commonEnds(one: string, other: string, caret: number): [number, number] {
  const shorter = Math.min(one.length, other.length);
  let [prefix, suffix] = [0, 0];
  while (prefix < Math.min(shorter, caret) && one[prefix] === other[prefix]) prefix++;
  while (prefix + suffix < shorter && one.at(-suffix - 1) === other.at(-suffix - 1)) suffix++;
  while (prefix + suffix < shorter && one[prefix] === other[prefix]) prefix++;
  if (splitsPair(one, prefix) || splitsPair(other, prefix)) prefix--;
  if (splitsPair(one, one.length - suffix) || splitsPair(other, other.length - suffix)) suffix--;
  return [prefix, suffix];
}

function slice(runs: Runs, from: number, to = Infinity): Runs {
  let end = 0;
  return runs.flatMap(({ insert, attributes }) => {
    const start = end;
    end += insert.length;
    if (Math.max(from, start) >= Math.min(to, end)) return [];
    return [{ insert: insert.slice(Math.max(from - start, 0), to - start), attributes }];
  });
}

function piecesOf(text: string): string[] {
  const pieces: string[] = [];
  for (let from = 0, to; from < text.length; from = to) {
    to = from + PIECE - Number(splitsPair(text, from + PIECE));
    pieces.push(text.slice(from, to));
  }
  return pieces;
}

function insertions(runs: Runs, start: number): Change[] {
  let end = start;
  return runs.flatMap(({ insert, attributes }) =>
    piecesOf(insert.replace(/\p{Cs}/gu, '\ufffd')).map((piece) => {
      end += piece.length;
      // Yjs adds keys to the attributes that it is given.
      return { at: end - piece.length, insert: piece, attributes: { ...attributes } };
    }),
  );
}

/** Compares the attributes of two versions of the same text, which begins at the offset `start`. */
function formats(old: Runs, wanted: Runs, start: number): Change[] {
  const changes: Change[] = [];
  let [at, oldIndex, index, oldStart, wantedStart] = [start, 0, 0, start, start];
  for (let was, is; (was = old[oldIndex]) && (is = wanted[index]);) {
    const [oldEnd, wantedEnd] = [oldStart + was.insert.length, wantedStart + is.insert.length];
    const end = Math.min(oldEnd, wantedEnd);
    const attributes = difference(was.attributes, is.attributes);
    if (attributes !== undefined) changes.push({ at, retain: end - at, attributes });
    if (end === oldEnd) [oldIndex, oldStart] = [oldIndex + 1, end];
    if (end === wantedEnd) [index, wantedStart] = [index + 1, end];
    at = end;
  }
  return changes;
}

function difference(old: Attributes, wanted: Attributes): Attributes | undefined {
  if (old.header !== wanted.header || old.list !== wanted.list) return wanted;
  const changed = (['bold', 'italic', 'link'] as const).filter((key) => old[key] !== wanted[key]);
  return changed.length === 0 ? undefined : Object.fromEntries(changed.map((key) => [key, wanted[key] ?? null]));
}
