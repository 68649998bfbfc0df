// Writes the user's changes to the shared text, and undoes them, in updates that are small enough for a node.
import * as Y from 'yjs';

import type { Change } from './changes';

/** A node accepts 128 KiB. The rest is the margin for what `bytesOf` underestimates. */
const UPDATE_BYTES = 64 * 1024;
/** A Yjs item with three ids, but without its content. */
const ITEM_BYTES = 32;
/** The key of the mark that the undo steps of one large edit share. */
const EDIT = 'edit';

/** The size of a change in an update, or else of undoing it. */
function bytesOf(change: Change): number {
  // Undoing a deletion inserts again, at worst an item for each character.
  if ('delete' in change) return change.delete * ITEM_BYTES;
  const formats =
    2 * (Object.keys(change.attributes).length * ITEM_BYTES + 3 * JSON.stringify(change.attributes).length);
  return formats + ITEM_BYTES + ('insert' in change ? 3 * change.insert.length : 0);
}

/** Other changes begin a new undo step. An input method inserts a few characters at a time. */
const isTyping = (change: Change): boolean =>
  'delete' in change || ('insert' in change && /^.{1,8}$/u.test(change.insert));

function batchesOf(changes: readonly Change[]): Change[][] {
  const batches: Change[][] = [];
  let room = 0;
  for (const change of changes) {
    const bytes = bytesOf(change);
    if (bytes > room) [batches[batches.length], room] = [[], UPDATE_BYTES];
    batches.at(-1)?.push(change);
    room -= bytes;
  }
  return batches;
}

/** Joins changes that follow each other in the text, because Yjs walks the text once for each delta. */
function deltasOf(changes: readonly Change[]): object[][] {
  const deltas: object[][] = [];
  let end = Infinity;
  for (const { at, ...operation } of changes) {
    if (at < end) [deltas[deltas.length], end] = [[], 0];
    deltas.at(-1)?.push(...(at > end ? [{ retain: at - end }] : []), operation);
    end = at + ('insert' in operation ? operation.insert.length : 'retain' in operation ? operation.retain : 0);
  }
  return deltas;
}

export class Writer {
  readonly history: Y.UndoManager;
  readonly #text: Y.Text;

  constructor(text: Y.Text) {
    this.#text = text;
    this.history = new Y.UndoManager(text, { trackedOrigins: new Set([this]) });
  }

  write(changes: readonly Change[]): void {
    const batches = batchesOf(changes);
    const edit = Symbol();
    // Yjs undoes quick changes in one transaction, which only small ones fit into.
    const isLarge = changes.reduce((sum, change) => sum + bytesOf(change), 0) > UPDATE_BYTES / 16;
    for (const batch of batches) {
      if (isLarge || !batch.every(isTyping)) this.history.stopCapturing();
      this.history.doc.transact(() => deltasOf(batch).forEach((delta) => this.#text.applyDelta(delta)), this);
      if (isLarge) this.history.undoStack.at(-1)?.meta.set(EDIT, edit);
    }
    if (isLarge) this.history.stopCapturing();
  }

  /** Undoes or redoes one edit, in as many transactions as it was written in. */
  travel(direction: 'undo' | 'redo'): void {
    const { history } = this;
    const [from, to] =
      direction === 'undo' ? (['undoStack', 'redoStack'] as const) : (['redoStack', 'undoStack'] as const);
    let edit: unknown;
    do {
      edit = history[direction]()?.meta.get(EDIT);
      if (edit !== undefined) history[to].at(-1)?.meta.set(EDIT, edit);
    } while (edit !== undefined && history[from].at(-1)?.meta.get(EDIT) === edit);
  }
}
