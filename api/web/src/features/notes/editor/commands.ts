// The editing commands that depend on the notes' kinds of lines, and on their links.
import { chainCommands, deleteSelection, splitBlock } from 'prosemirror-commands';
import { InputRule } from 'prosemirror-inputrules';
import type { Node } from 'prosemirror-model';
import type { Command, EditorState, Transaction } from 'prosemirror-state';

import { findAddresses } from './address';
import { createLine, isList, type Kind, kindOf, linesOf, offsetAt, replaceLines } from './lines';
import { schema } from './schema';

const { link } = schema.marks;

/** The kind of the line where the selection begins. */
export function kindAt({ doc, selection }: EditorState): Kind {
  return kindOf(doc.child(selection.$from.index(0)));
}

/** Gives the selected lines a kind. */
export function setKind(tr: Transaction, kind: Kind): Transaction {
  const { from, to, anchor, head, empty } = tr.selection;
  const lines = linesOf(tr.doc).map((line) => {
    // A selection that ends at the start of a line has nothing of that line.
    const isSelected = from <= line.position + line.node.content.size && line.position < to + Number(empty);
    return isSelected ? createLine(kind, line.node.content) : line;
  });
  return replaceLines(tr, lines, offsetAt(tr.doc, anchor), offsetAt(tr.doc, head));
}

export const toggleKind =
  (kind: Kind): Command =>
  (state, dispatch) => {
    dispatch?.(setKind(state.tr, kindAt(state) === kind ? 'paragraph' : kind).scrollIntoView());
    return true;
  };

/** Turns the web addresses in the word that ends at `end` into links. */
function linkWord(tr: Transaction, end: number): Transaction {
  const { parent, parentOffset } = tr.doc.resolve(end);
  const word = parent.textBetween(0, parentOffset).split(/\s/u).at(-1) ?? '';
  const start = end - word.length;
  for (const { from, to, href } of findAddresses(word))
    if (!tr.doc.rangeHasMark(start + from, start + to, link))
      tr.addMark(start + from, start + to, link.create({ href }));
  return tr;
}

/** Splits the line. In an empty list item, it ends the list instead. */
export const enter: Command = (state, dispatch) => {
  const { $from, from, empty } = state.selection;
  if (empty && $from.parent.content.size === 0 && isList(kindAt(state)))
    return toggleKind('paragraph')(state, dispatch);
  const split = (tr: Transaction): void => dispatch?.(empty ? linkWord(tr, from) : tr);
  return splitBlock(state, split) || deleteSelection(state, dispatch);
};

/** At the start of a heading or a list item, it makes a paragraph. At the start of a paragraph, it joins two lines. */
export const backspace = chainCommands(deleteSelection, (state, dispatch) => {
  if (state.selection.$from.parentOffset > 0) return false;
  return (kindAt(state) === 'paragraph' ? join(-1) : toggleKind('paragraph'))(state, dispatch);
});

export const deleteForward = chainCommands(deleteSelection, (state, dispatch) => {
  const { parent, parentOffset } = state.selection.$from;
  return parentOffset === parent.content.size && join(1)(state, dispatch);
});

/** Joins the caret's line with its neighbour. The result has the kind of the upper line, unless that is empty. */
function join(side: -1 | 1): Command {
  return (state, dispatch) => {
    const lines = linesOf(state.doc);
    const index = lines.findLastIndex(({ position }) => position <= state.selection.from) + Math.min(side, 0);
    const [upper, lower] = [lines[index], lines[index + 1]];
    if (upper === undefined || lower === undefined) return true;
    const { content } = upper.node;
    const kind = content.size === 0 && upper.kind === 'paragraph' ? lower.kind : upper.kind;
    const joined = [
      ...lines.slice(0, index),
      createLine(kind, content.append(lower.node.content)),
      ...lines.slice(index + 2),
    ];
    dispatch?.(replaceLines(state.tr, joined, upper.offset + content.size).scrollIntoView());
    return true;
  };
}

function kindRule(marker: RegExp, kindFor: (typed: string) => Kind): InputRule {
  return new InputRule(marker, (state, [typed], from, to) =>
    // A heading may well begin with "1. ".
    kindAt(state).startsWith('heading') && !typed.startsWith('#')
      ? null
      : setKind(state.tr.delete(from, to), kindFor(typed)),
  );
}

export const RULES = [
  kindRule(/^#{1,3}\s$/u, ({ length }) => `heading${String(length - 1)}` as Kind),
  kindRule(/^[-*]\s$/u, () => 'bullet'),
  kindRule(/^1[.)]\s$/u, () => 'ordered'),
  new InputRule(/(?:https?:\/\/|www\.)\S+\s$/iu, (state, _, __, end, typed) => {
    const { from, to } = state.selection;
    // After a composition, the space is already there.
    const tr = typed === '' ? state.tr : state.tr.insertText(typed, from, to);
    return end === to ? linkWord(tr, tr.selection.from - 1) : null;
  }),
];

const hrefOf = (node: Node | null | undefined): unknown => link.isInSet(node?.marks ?? [])?.attrs['href'];

/** The link in which the selection begins, or which the caret touches. */
export function linkAt({
  selection: { $from, empty },
}: EditorState): { from: number; to: number; href: string } | undefined {
  const href = hrefOf($from.nodeAfter) ?? (empty ? hrefOf($from.nodeBefore) : undefined);
  if (typeof href !== 'string') return undefined;
  const { parent } = $from;
  let first = $from.index();
  while (first > 0 && hrefOf(parent.child(first - 1)) === href) first--;
  let last = first;
  while (hrefOf(parent.maybeChild(last)) === href) last++;
  return { from: $from.posAtIndex(first), to: $from.posAtIndex(last), href };
}

/** Links the selection, or changes the link at the caret, or else inserts the address. Without one, removes the link. */
export const setLink =
  (href: string | undefined): Command =>
  (state, dispatch) => {
    const { from, to } = (state.selection.empty ? linkAt(state) : undefined) ?? state.selection;
    const { tr } = state;
    if (href === undefined) tr.removeMark(from, to, link);
    else if (from < to) tr.addMark(from, to, link.create({ href }));
    else tr.insert(from, schema.text(href.replace(/^mailto:/u, ''), [link.create({ href })]));
    dispatch?.(tr.scrollIntoView());
    return true;
  };
