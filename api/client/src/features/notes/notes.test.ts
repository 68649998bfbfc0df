import { expect, it, onTestFinished, vi } from 'vitest';
import * as Y from 'yjs';

import { SignalError } from '../../errors';
import { Emitter } from '../../events';
import type { Meeting } from '../../meeting';
import type { MeetingEvents } from '../../meeting-events';
import type { Member, NotesEdit, NotesUpdate, PermissionName, Request } from '../../protocol/messages';
import { pass } from '../../testing/fake-call';
import { OPEN_SETTINGS } from '../moderation/hosts';
import { mayEditNotes, Notes } from './notes';

const FIRST_ID = 7 * 2 ** 20;
const base64 = (bytes: Uint8Array): string => Buffer.from(bytes).toString('base64');
const textOf = (doc: Y.Doc): string => doc.getText('notes').toJSON();

function docWith(text: string, base?: Y.Doc): Y.Doc {
  const doc = new Y.Doc();
  if (base !== undefined) Y.applyUpdate(doc, Y.encodeStateAsUpdate(base));
  doc.getText('notes').insert(textOf(doc).length, text);
  return doc;
}

/** A meeting whose node has the notes in `doc`. */
class FakeNode extends Emitter<MeetingEvents> {
  id = 'notes_1';
  doc = docWith('Agenda');
  settings = OPEN_SETTINGS;
  readonly me = { role: 'attendee' } as Member;
  readonly notes = new Notes(this as unknown as Meeting);
  readonly edits: NotesEdit[] = [];
  /** The error codes for requests, by their type. */
  errors: Partial<Record<Request['type'], string>> = {};

  async request(request: Request): Promise<void> {
    if (request.type === 'edit_notes') this.edits.push(request);
    await Promise.resolve();
    const code = this.errors[request.type];
    if (code !== undefined) throw new SignalError({ code, message: '' });
    if (request.type === 'edit_notes') this.#edit(request);
    if (request.type !== 'open_notes') return;
    this.tell({ update: base64(Y.encodeStateAsUpdate(this.doc)) });
    this.tell({
      synced: {
        first_client_id: FIRST_ID,
        state_vector: base64(Y.encodeStateVector(this.doc)),
      },
    });
  }

  tell(news: Omit<NotesUpdate, 'notes'>): void {
    this.emit('notes_update', {
      type: 'notes_update',
      notes: this.id,
      ...news,
    });
  }

  save(): void {
    this.tell({ saved: this.edits.at(-1)?.sequence ?? 0 });
  }

  disconnect(): void {
    this.errors = {
      edit_notes: 'CONNECTION_LOST',
      open_notes: 'CONNECTION_LOST',
    };
    this.emit('phase', 'reconnecting');
  }

  reconnect(doc = this.doc): void {
    [this.doc, this.errors] = [doc, {}];
    this.emit('joined', {} as never);
    this.emit('phase', 'live');
  }

  name(id: string, doc: Y.Doc): void {
    [this.id, this.doc] = [id, doc];
    this.emit('notes', { type: 'notes', notes: { id, created_at: '' } });
  }

  sendSettings(denied: PermissionName[] = []): void {
    this.settings = { ...OPEN_SETTINGS, denied };
    this.emit('settings', { type: 'settings', ...this.settings });
  }

  #edit({ notes, update, fill_gaps: fillGaps }: NotesEdit): void {
    if (notes !== this.id) throw new SignalError({ code: 'NOTES_NOT_FOUND', message: '' });
    const [bytes, trial] = [Buffer.from(update, 'base64'), docWith('', this.doc)];
    const isOthers = ({ id, length }: Y.AbstractStruct): boolean =>
      Math.floor(id.client / 2 ** 20) !== 7 && id.clock + length > Y.getState(this.doc.store, id.client);
    Y.applyUpdate(trial, bytes);
    if (trial.store.pendingStructs !== null || (fillGaps !== true && Y.decodeUpdate(bytes).structs.some(isOthers)))
      throw new SignalError({ code: 'NOTES_BEHIND', message: '' });
    Y.applyUpdate(this.doc, bytes);
    this.tell({ update });
  }
}

async function openNotes() {
  const node = new FakeNode();
  const open = await node.notes.open(Y);
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  onTestFinished(() => {
    open.close();
    vi.useRealTimers();
  });
  const refusals: [code: string, text: string][] = [];
  open.on('refused', ({ error, text }) => refusals.push([error.code, text]));
  const type = (text: string): void => open.doc.getText('notes').insert(textOf(open.doc).length, text);
  return { node, open, refusals, type };
}

it('reports each erasure once, also one that happened while it was offline', async () => {
  const { node, open } = await openNotes();
  const onerased = vi.fn();
  open.on('erased', onerased);
  for (const erasures of [1, 1]) node.tell({ erasures });
  expect(onerased).toHaveBeenCalledOnce();
  node.tell({ erasures: 2, synced: { first_client_id: FIRST_ID, state_vector: '' } });
  expect(onerased).toHaveBeenCalledTimes(2);
});

it('sends the first keystroke at once, merges the next ones, and waits until they are saved', async () => {
  const { node, open, type } = await openNotes();
  expect([textOf(open.doc), open.status, Math.floor(open.doc.clientID / 2 ** 20)]).toEqual(['Agenda', 'saved', 7]);
  for (const key of ': a') type(key);
  expect(node.edits).toHaveLength(1);
  await pass(60);
  expect([node.edits.length, textOf(node.doc)]).toEqual([2, 'Agenda: a']);
  node.tell({ saved: 1 });
  expect(open.status).toBe('saving');
  node.save();
  expect([open.status, open.hasUnsavedEdits]).toEqual(['saved', false]);
});

it('keeps each update within the limit', async () => {
  const { node, type, refusals } = await openNotes();
  for (let part = 0; part < 4; part++) type('x'.repeat(60_000));
  await pass(200);
  expect([node.edits.length, textOf(node.doc).length]).toEqual([3, 240_006]);
  type('x'.repeat(140_000));
  await pass(100);
  expect([node.edits.length, refusals[0]?.[0]]).toEqual([3, 'MESSAGE_TOO_LARGE']);
});

it('gives the next node what the last one had not saved, and what was typed in between', async () => {
  const { node, open, type } = await openNotes();
  const [{ doc }, stored] = [open, docWith('', node.doc)];
  type(' one');
  await pass(100);
  node.disconnect();
  type(' two');
  await pass(5_000);
  expect([open.status, open.canEdit]).toEqual(['offline', true]);
  node.reconnect(stored);
  await pass(100);
  expect([textOf(stored), open.status]).toEqual(['Agenda one two', 'saving']);
  node.save();
  expect([open.doc === doc, open.status]).toEqual([true, 'saved']);
});

it.each(['RATE_LIMIT_EXCEEDED', 'NO_QUORUM'])('does not take an edit for saved after %s', async (code) => {
  const { node, open, type } = await openNotes();
  node.errors = { edit_notes: code };
  type('!');
  node.save();
  await pass(100);
  expect(open.hasUnsavedEdits).toBe(true);
  node.errors = {};
  await pass(1_000);
  node.save();
  expect([textOf(node.doc), open.status]).toEqual(['Agenda!', 'saved']);
});

/** Types after text of Ada's that the node lacks. */
async function getAhead() {
  const opened = await openNotes();
  const ada = Y.encodeStateAsUpdate(docWith(' Ada', opened.node.doc));
  opened.node.tell({ update: base64(ada) });
  opened.type(' me');
  await pass(19_000);
  expect([textOf(opened.node.doc), opened.open.status]).toEqual(['Agenda', 'saving']);
  return { ...opened, ada };
}

it('waits for a node that is behind', async () => {
  const { node, type, ada } = await getAhead();
  Y.applyUpdate(node.doc, ada);
  await pass(1_000);
  type('!');
  await pass(60_000);
  expect(textOf(node.doc)).toBe('Agenda Ada me!');
  expect(node.edits.filter((edit) => edit.fill_gaps)).toEqual([]);
});

it('fills the gaps of a node that stays behind', async () => {
  const { node, open, refusals } = await getAhead();
  await pass(2_000);
  expect(node.edits.filter((edit) => edit.fill_gaps)).toHaveLength(1);
  node.save();
  expect([textOf(node.doc).endsWith(' me'), open.status, refusals]).toEqual([true, 'saved', []]);
});

it("hands over the text of refused edits, and continues with the node's copy", async () => {
  const { node, open, refusals, type } = await openNotes();
  const replaced = vi.fn();
  open.on('doc', replaced);
  node.errors = { edit_notes: 'NOTES_FULL' };
  type(' one');
  type(' two');
  await pass(100);
  expect(refusals).toEqual([['NOTES_FULL', 'Agenda one two']]);
  expect([textOf(open.doc), open.status, replaced.mock.calls.length]).toEqual(['Agenda', 'saved', 1]);
  node.errors = {};
  type('!');
  await pass(100);
  expect(textOf(node.doc)).toBe('Agenda!');
});

it.each([
  [[], 1],
  [['chat'], 0],
] as [PermissionName[], number][])('keeps quiet about format marks if %j is denied', async (denied, sent) => {
  const { node, open, refusals } = await openNotes();
  const { doc } = open;
  doc.getText('notes');
  node.sendSettings(denied);
  node.errors = { edit_notes: 'ACCESS_DENIED' };
  for (const other of [docWith('', node.doc), docWith('', node.doc)]) {
    other.getText('notes').format(0, 6, { bold: true });
    node.tell({ update: base64(Y.encodeStateAsUpdate(other)) });
  }
  expect(open.status).toBe('saved');
  await pass(5_000);
  expect([node.edits.length, refusals, open.doc === doc]).toEqual([sent, [], true]);
});

it("follows us into another room without mixing the rooms' texts", async () => {
  const { node, open, refusals, type } = await openNotes();
  node.name('notes_2', docWith('Group'));
  await pass(0);
  expect([open.id, textOf(open.doc), refusals]).toEqual(['notes_2', 'Group', []]);
  node.name('notes_3', docWith('Main'));
  type(' late');
  await pass(2_000);
  expect([textOf(open.doc), textOf(node.doc)]).toEqual(['Main', 'Main']);
  expect(refusals).toEqual([['NOTES_NOT_FOUND', 'Group late']]);
});

it('says why notes do not open', async () => {
  const { node, open } = await openNotes();
  node.errors = { open_notes: 'QUOTA_REACHED' };
  node.name('notes_2', docWith('Group'));
  await pass(0);
  expect([open.status, open.error?.code, open.canEdit]).toEqual(['loading', 'QUOTA_REACHED', false]);
  await expect(node.notes.open(Y)).rejects.toMatchObject({
    code: 'QUOTA_REACHED',
  });
});

it('forgets notes that the next node does not name', () => {
  const node = new FakeNode();
  node.name('notes_1', node.doc);
  node.sendSettings();
  expect(node.notes.current?.id).toBe('notes_1');
  node.reconnect();
  node.sendSettings();
  expect(node.notes.current).toBeUndefined();
});

it.each(['edit_notes', 'chat', 'see_attendees'] as const)('lets only attendees need %s', (permission) => {
  const settings = { ...OPEN_SETTINGS, denied: [permission] };
  const may = (role: string): boolean => mayEditNotes(settings, { role } as Member);
  expect([may('attendee'), may('presenter'), mayEditNotes(OPEN_SETTINGS, undefined)]).toEqual([false, true, false]);
});

it('trusts a node with accepted edits when the room changes or the call ends, but not after a reconnect', async () => {
  const { node, open, refusals, type } = await openNotes();
  type(' one');
  await pass(60);
  node.name('notes_2', docWith('Group'));
  await pass(60);
  expect(refusals).toEqual([]);
  type(' two');
  await pass(60);
  node.disconnect();
  node.id = 'notes_3';
  node.reconnect(docWith('Main'));
  await pass(60);
  expect(refusals).toEqual([['NOTES_NOT_FOUND', 'Group two']]);
  type(' three');
  await pass(60);
  node.emit('phase', 'ended');
  expect(open.hasUnsavedEdits).toBe(false);
});
