// Keeps an editor and the shared text equal. The shared text is the truth: after each change, the user's or another
// person's, the editor shows what it says.
//
// y-prosemirror is not used, because it inserts a paragraph's text anew when someone splits it or makes it a heading. That
// would change the text's author.
import type { Node } from 'prosemirror-model';
import { type EditorState, Selection, type Transaction } from 'prosemirror-state';
import * as Y from 'yjs';

import { changesOf } from './changes';
import { linesFrom, type Run } from './delta';
import { docOf, linesOf, offsetAt, replaceLines } from './lines';
import { Writer } from './writer';

/** What the binding needs of a view. */
export interface Editor {
  state: () => EditorState;
  update: (state: EditorState) => void;
  /** The selection as the user sees it, which can be ahead of the state's. */
  selection: () => Selection;
  isComposing: () => boolean;
}

const textOf = (doc: Y.Doc): Y.Text => doc.getText('notes');
const runsIn = (text: Y.Text): Run[] => text.toDelta() as Run[];

/** The editor's document for the notes as they are now. */
export const readNotes = (doc: Y.Doc): Node => docOf(linesFrom(runsIn(textOf(doc))));

export class Binding {
  readonly #doc: Y.Doc;
  readonly #text: Y.Text;
  readonly #editor: Editor;
  readonly #writer: Writer;
  /** The selection's anchor and head before the running transactions of other people. */
  #selection: Y.RelativePosition[] = [];
  #isWriting = false;
  #isStale = false;

  constructor(doc: Y.Doc, editor: Editor) {
    this.#doc = doc;
    this.#text = textOf(doc);
    this.#editor = editor;
    this.#writer = new Writer(this.#text);
    doc.on('beforeAllTransactions', this.#rememberSelection);
    doc.on('afterAllTransactions', this.#showOthers);
    this.#text.observe(this.#markStale);
  }

  destroy(): void {
    this.#doc.off('beforeAllTransactions', this.#rememberSelection);
    this.#doc.off('afterAllTransactions', this.#showOthers);
    this.#text.unobserve(this.#markStale);
    this.#writer.history.destroy();
  }

  /** Applies a transaction of the user. */
  dispatch(tr: Transaction): void {
    const old = this.#editor.state();
    const state = old.apply(tr);
    if (!tr.docChanged) return this.#editor.update(state);
    const { anchor, head, from } = state.selection;
    const caret = Math.min(offsetAt(old.doc, old.selection.from), offsetAt(state.doc, from));
    this.#write(() => this.#writer.write(changesOf(tr, caret)));
    this.#editor.update(this.#read(state, offsetAt(state.doc, anchor), offsetAt(state.doc, head)));
  }

  can(direction: 'undo' | 'redo'): boolean {
    return direction === 'undo' ? this.#writer.history.canUndo() : this.#writer.history.canRedo();
  }

  clearHistory(): void {
    this.#writer.history.clear();
  }

  /** Undoes or redoes the user's last edit, and puts the caret where it ends. */
  travel(direction: 'undo' | 'redo'): void {
    const old = this.#editor.state();
    this.#write(() => this.#writer.travel(direction));
    const state = this.#read(old, 0, 0);
    const start = old.doc.content.findDiffStart(state.doc.content);
    const end = old.doc.content.findDiffEnd(state.doc.content);
    if (start === null || end === null) return this.#editor.update(old);
    const caret = state.doc.resolve(end.b + Math.max(0, start - Math.min(end.a, end.b)));
    this.#editor.update(state.apply(state.tr.setSelection(Selection.near(caret, -1)).scrollIntoView()));
  }

  #write(change: () => void): void {
    this.#isWriting = true;
    try {
      change();
    } finally {
      this.#isWriting = false;
    }
  }

  /** Returns `state` with the shared text as its document. */
  #read(state: EditorState, anchor: number, head: number): EditorState {
    this.#isStale = false;
    const tr = replaceLines(state.tr, linesFrom(runsIn(this.#text), linesOf(state.doc)), anchor, head);
    // Bold that was turned on for the next character stays on. But stored marks would end a composition.
    if (!this.#editor.isComposing()) tr.setStoredMarks(state.storedMarks);
    return tr.docChanged ? state.apply(tr) : state;
  }

  readonly #markStale = (): void => {
    this.#isStale = true;
  };

  readonly #rememberSelection = (): void => {
    if (this.#isWriting) return;
    const { doc } = this.#editor.state();
    const { anchor, head, to } = this.#editor.selection();
    // A caret sticks to the character before it, so that two people's words don't mix. A range doesn't grow at its ends.
    this.#selection = [anchor, head].map((position) =>
      Y.createRelativePositionFromTypeIndex(this.#text, offsetAt(doc, position), position === to ? -1 : 0),
    );
  };

  readonly #showOthers = (): void => {
    if (this.#isWriting || !this.#isStale) return;
    const [anchor = 0, head = 0] = this.#selection.map(
      (position) => Y.createAbsolutePositionFromRelativePosition(position, this.#doc, false)?.index,
    );
    this.#editor.update(this.#read(this.#editor.state(), anchor, head));
  };
}
