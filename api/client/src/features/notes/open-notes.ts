// Keeps a Yjs document in step with the notes of our room. Each local edit is kept until the node reports it as saved,
// and is sent again after any interruption. Yjs ignores repeats.
import { PlenaryError, SignalError } from '../../errors';
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { NotesSynced, NotesUpdate } from '../../protocol/messages';
import { mayEditNotes } from './notes';
import type { Yjs, YjsDoc } from './yjs';

/** `loading`: `doc` is about to be replaced. `offline`: edits are kept, and sent when the cluster can be reached. */
export type NotesStatus = 'loading' | 'saved' | 'saving' | 'offline';

export interface OpenNotesEvents<Doc> {
  /** `status`, `hasUnsavedEdits` or `error` has changed. */
  status: NotesStatus;
  /** `doc` was replaced: we are in another room, the notes were deleted, or an edit was refused. */
  doc: Doc;
  /** Our unsaved edits can never be stored. `text` is the plain text of our copy, which includes them. */
  refused: { error: PlenaryError; text: string };
  /** Somebody's text was erased. Clear your undo history, which could bring it back. */
  erased: undefined;
}

interface Edit {
  update: Uint8Array;
  /** Yjs itself has deleted redundant format marks. Nothing is lost if this is not saved. */
  isCleanup: boolean;
  /** The sequence number of the request with this edit. Undefined if it has to be sent. */
  sequence?: number | undefined;
  isAccepted?: boolean;
  /** Whether our node has accepted it, even before we started again. */
  wasAccepted?: boolean;
}

/** The name of the `Y.Text`. */
const TEXT = 'notes';
/** The number of Yjs client ids that each participant has. */
const CLIENT_IDS = 2 ** 20;
/** The node's limit for one update. */
const UPDATE_BYTES = 128 * 1024;
/** The minimum time between edits. The node accepts 20 a second. */
const INTERVAL_MS = 60;
const RETRY_MS = 1_000;
/** The delay before opening again after a refusal, such as a quota, which an administrator may lift. */
const REFUSED_RETRY_MS = 10_000;
/** How long the authors of text that the node lacks get to send it again, before we send it ourselves. */
const BEHIND_MS = 20_000;

const INTERRUPTIONS = ['CONNECTION_LOST', 'NOT_JOINED', 'NO_QUORUM', 'INTERNAL'];
const DELAYS = ['NOTES_BEHIND', 'NOTES_NOT_FOUND', 'RATE_LIMIT_EXCEEDED'];

/** The open notes. They follow us into other rooms. */
export class OpenNotes<Doc extends YjsDoc = YjsDoc> extends Emitter<OpenNotesEvents<Doc>> {
  /** The text is its `Y.Text` called `notes`. Keep each transaction below 128 KiB. */
  doc: Doc;
  status: NotesStatus = 'loading';
  hasUnsavedEdits = false;
  /** Why the notes of our room can't be opened at present. */
  error: PlenaryError | undefined;
  /** Whose copy `doc` is. Undefined while it is waiting to be replaced. */
  #source: { notes: string; firstClientId: number } | undefined;
  /** The updates since `open_notes`. Undefined once the whole document has arrived. */
  #parts: NotesUpdate[] | undefined;
  #unsaved: Edit[] = [];
  #sequence = 0;
  #saved = 0;
  #erasures = 0;
  /** Raised whenever we start again, which makes the replies to earlier requests irrelevant. */
  #round = 0;
  /** The node lacks something that this edit builds on. */
  #behind: { edit: Edit | undefined; since: number } | undefined;
  #isInterrupted = false;
  #isApplying = false;
  #isClosed = false;
  /** The next attempt to open, or the end of the pause between edits. */
  #timer: ReturnType<typeof setTimeout> | undefined;
  readonly #unsubscribe: (() => void)[];

  /** @internal */
  constructor(
    private readonly Y: Yjs<Doc>,
    private readonly meeting: Meeting,
    /** Settles `Notes.open`. */
    private opening:
      | {
          resolve(notes: OpenNotes<Doc>): void;
          reject(error: PlenaryError): void;
        }
      | undefined,
  ) {
    super();
    this.doc = new Y.Doc();
    this.#unsubscribe = [
      meeting.on('phase', (phase) => {
        if (phase === 'ended' && this.opening !== undefined) return this.close();
        if (phase === 'ended' && !this.#isInterrupted) this.#forgetAccepted();
        this.#isInterrupted ||= phase !== 'live';
        this.#report();
      }),
      meeting.on('joined', () => {
        this.#behind = undefined;
        // The node that accepted them may have failed.
        for (const edit of this.#unsaved) edit.wasAccepted = false;
        this.#open();
      }),
      meeting.on('room', () => this.#open()),
      meeting.notes.on('changed', (notes) => {
        if (notes?.id !== this.id) this.#open();
      }),
      meeting.on('notes_update', (update) => this.#received(update)),
    ];
    this.#open();
  }

  /** The id of the notes in `doc`. Undefined while `status` is `loading`. */
  get id(): string | undefined {
    return this.#source?.notes;
  }

  /** Can change after a `status` event, and after the meeting's `settings` and `participants` events. */
  get canEdit(): boolean {
    return this.#source !== undefined && mayEditNotes(this.meeting.settings, this.meeting.me);
  }

  /** Stops synchronising. Edits are sent once more, but only those that were `saved` are sure to be stored. */
  close(): void {
    if (this.#isClosed) return;
    while (this.#sendNext());
    this.#isClosed = true;
    this.#source = undefined;
    this.#restart();
    for (const unsubscribe of this.#unsubscribe) unsubscribe();
    this.opening?.reject(new PlenaryError('NOT_JOINED', 'the notes were closed before they had arrived'));
    // If this fails, the session is over, and its notes with it.
    this.meeting.request({ type: 'close_notes' }).catch(() => undefined);
  }

  #open(): void {
    if (this.#isClosed) return;
    const round = this.#restart();
    this.#parts ??= [];
    this.meeting.request({ type: 'open_notes' }).catch((error: unknown) => {
      if (round !== this.#round) return;
      const refusal = refusalIn(error);
      if (refusal !== undefined && this.opening !== undefined) {
        this.opening.reject(refusal);
        return this.close();
      }
      this.#timer = setTimeout(() => this.#open(), refusal === undefined ? retryDelay(error) : REFUSED_RETRY_MS);
      this.#isInterrupted = true;
      if (refusal === undefined) return this.#report();
      this.error = refusal;
      this.#discard(refusal);
      this.emit('status', this.status);
    });
  }

  /** Marks all unsaved edits as unsent. Returns the new round. */
  #restart(): number {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const edit of this.#unsaved) Object.assign(edit, { sequence: undefined, isAccepted: false });
    return ++this.#round;
  }

  #received(news: NotesUpdate): void {
    // A second `open_notes` may have been on its way when the first was answered.
    if (news.synced !== undefined) return this.#synced(news, news.synced);
    if (this.#parts !== undefined) return void this.#parts.push(news);
    if (news.notes !== this.id) return;
    this.#apply([news]);
    this.#saved = Math.max(this.#saved, news.saved ?? 0);
    this.#report();
  }

  #synced(last: NotesUpdate, { first_client_id: firstClientId, state_vector: stateVector }: NotesSynced): void {
    const { notes } = last;
    const isNew = notes !== this.id || firstClientId !== this.#source?.firstClientId;
    // A new document needs all of its parts, which only an `open_notes` that we are waiting for delivers.
    if (isNew && this.#parts === undefined) return this.#open();
    const parts = [...(this.#parts ?? []), last].filter((part) => part.notes === notes);
    if (isNew) {
      this.#forgetAccepted();
      this.#discard(new PlenaryError('NOTES_NOT_FOUND', 'the notes were closed before the edits were saved'));
      if (this.#isClosed) return;
      const doc = (this.doc = new this.Y.Doc());
      doc.on('update', (update, origin) => doc === this.doc && this.#edited(update, origin));
      this.#source = { notes, firstClientId };
    }
    this.#restart();
    this.#apply(parts);
    [this.#parts, this.error, this.#isInterrupted] = [undefined, undefined, false];
    if (this.#isStuck()) {
      this.#behind = undefined;
      this.#send([...this.#unsaved], this.Y.encodeStateAsUpdate(this.doc, fromBase64(stateVector)), {
        fill_gaps: true,
      });
    } else {
      this.#sendNext();
    }
    if (isNew) this.emit('doc', this.doc);
    this.#report();
    this.opening?.resolve(this);
    this.opening = undefined;
  }

  /** Uses one transaction, since Yjs would delete format marks that are redundant in only a part of the document. */
  #apply(parts: NotesUpdate[]): void {
    const { doc } = this;
    this.#isApplying = true;
    try {
      doc.transact(() => {
        for (const { update } of parts) if (update !== undefined) this.Y.applyUpdate(doc, fromBase64(update), this);
      }, this);
    } finally {
      this.#isApplying = false;
    }
    // Yjs picks an id outside our range for a new document, and whenever it sees someone else use the current one.
    const first = this.#source?.firstClientId ?? 0;
    if (doc.clientID < first || doc.clientID >= first + CLIENT_IDS)
      doc.clientID = first + Math.floor(Math.random() * CLIENT_IDS);
    const [before, erasures] = [this.#erasures, parts.at(-1)?.erasures ?? 0];
    this.#erasures = erasures;
    if (erasures > before) this.emit('erased', undefined);
  }

  #edited(update: Uint8Array, origin: unknown): void {
    const isCleanup = this.#isApplying && origin === null;
    if (origin === this || this.#source === undefined || (isCleanup && !this.canEdit)) return;
    this.#unsaved.push({ update, isCleanup });
    if (this.#timer === undefined) this.#sendNext();
    this.#report();
  }

  /** Sends as many of the unsent edits as fit into one update. Returns whether there were any. */
  #sendNext(): boolean {
    if (this.#parts !== undefined) return false;
    if (!this.canEdit) this.#unsaved = this.#unsaved.filter(({ isCleanup }) => !isCleanup);
    let bytes = 0;
    const edits = this.#unsaved
      .filter(({ sequence }) => sequence === undefined)
      .filter(({ update }, index) => (bytes += update.length) <= UPDATE_BYTES || index === 0);
    if (edits.length > 0) this.#send(edits, this.Y.mergeUpdates(edits.map(({ update }) => update)));
    return edits.length > 0;
  }

  #send(edits: Edit[], update: Uint8Array, options: { fill_gaps?: true } = {}): void {
    const [round, sequence] = [this.#round, ++this.#sequence];
    for (const edit of edits) edit.sequence = sequence;
    this.#pause(INTERVAL_MS);
    // The node closes the connection if a message is much too long.
    const reply =
      update.length > UPDATE_BYTES
        ? Promise.reject(new PlenaryError('MESSAGE_TOO_LARGE', 'an edit can have at most 128 KiB'))
        : this.meeting.request({
            type: 'edit_notes',
            notes: this.id ?? '',
            sequence,
            update: toBase64(update),
            ...options,
          });
    void reply.then(
      () => round === this.#round && this.#accepted(edits),
      (error: unknown) => round === this.#round && this.#failed(edits, error),
    );
  }

  #pause(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#sendNext();
    }, ms);
  }

  #accepted(edits: Edit[]): void {
    for (const edit of edits) edit.isAccepted = edit.wasAccepted = true;
    if (this.#behind?.edit?.isAccepted === true) this.#behind = undefined;
    this.#isInterrupted = false;
    this.#report();
  }

  #failed(edits: Edit[], error: unknown): void {
    const [refusal, code] = [refusalIn(error), error instanceof PlenaryError ? error.code : ''];
    if (refusal !== undefined && edits.every(({ isCleanup }) => isCleanup)) {
      this.#unsaved = this.#unsaved.filter((edit) => !edits.includes(edit));
      return;
    }
    if (refusal !== undefined) this.#discard(refusal);
    if (code === 'NOTES_BEHIND') this.#behind ??= { edit: edits.at(-1), since: performance.now() };
    if (refusal !== undefined || code === 'NOTES_NOT_FOUND' || this.#isStuck()) return this.#open();
    this.#restart();
    this.#pause(retryDelay(error));
    this.#isInterrupted = !DELAYS.includes(code);
    this.#report();
  }

  /** A node stores what it has accepted, even after we have left the room or the call. */
  #forgetAccepted(): void {
    this.#unsaved = this.#unsaved.filter(({ wasAccepted }) => wasAccepted !== true);
  }

  #isStuck(): boolean {
    const { edit, since = Infinity } = this.#behind ?? {};
    return performance.now() - since >= BEHIND_MS && this.#unsaved.some((one) => one === edit);
  }

  /** Gives up `doc`. Later edits would build on the unsaved ones, and Yjs can't take those back. */
  #discard(error: PlenaryError): void {
    const isLoss = this.#unsaved.some(({ isCleanup }) => !isCleanup);
    [this.#source, this.#behind, this.#unsaved] = [undefined, undefined, []];
    if (isLoss) this.emit('refused', { error, text: this.doc.getText(TEXT).toJSON() });
    this.#report();
  }

  /** Forgets the saved edits, and reports the status. */
  #report(): void {
    // `saved` also counts refused edits, so it needs the reply too.
    this.#unsaved = this.#unsaved.filter(
      ({ isAccepted, sequence = 0 }) => isAccepted !== true || sequence > this.#saved,
    );
    const hasUnsavedEdits = this.#unsaved.some(({ isCleanup }) => !isCleanup);
    let status: NotesStatus = hasUnsavedEdits ? 'saving' : 'saved';
    if (this.#isInterrupted) status = 'offline';
    if (this.#source === undefined) status = 'loading';
    if (status === this.status && hasUnsavedEdits === this.hasUnsavedEdits) return;
    [this.status, this.hasUnsavedEdits] = [status, hasUnsavedEdits];
    this.emit('status', status);
  }
}

/** Returns the error if repeating the request would not help. */
function refusalIn(error: unknown): PlenaryError | undefined {
  return error instanceof PlenaryError && ![...INTERRUPTIONS, ...DELAYS].includes(error.code) ? error : undefined;
}

function retryDelay(error: unknown): number {
  return Math.max(INTERVAL_MS, (error instanceof SignalError ? error.body.retry_after_ms : undefined) ?? RETRY_MS);
}

function toBase64(bytes: Uint8Array): string {
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
}

function fromBase64(text: string): Uint8Array {
  return Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
}
