import { render, screen, waitFor } from '@testing-library/svelte/pure';
import { expect, it } from 'vitest';
import * as Y from 'yjs';

import { FakeSocket } from '../../../../client/src/testing/fake-socket';
import type { Call } from '../../call/call.svelte';
import { joinAs, MEETING, push, setSettings, STARTED_AT } from '../../testing/call';
import { announces, click, clickRole, hasFocus, isGone, shows, textsOf } from '../../testing/page';
import { server } from '../../testing/server';
import NotesText from './NotesText.svelte';
import './parts';

const NOTES = { id: 'notes_1', created_at: STARTED_AT };
const PATH = `${MEETING}/notes/notes_1`;

const sent = (request: string): number =>
  FakeSocket.all.flatMap(({ received }) => received).filter(({ type }) => type === request).length;
const editors = (): (string | null)[] =>
  [...document.querySelectorAll('.ProseMirror')].map((editor) => editor.getAttribute('contenteditable'));
const asksBeforeLeaving = (): boolean => !dispatchEvent(new Event('beforeunload', { cancelable: true }));
const type = (call: Call, text: string): void => call.notes.connection?.doc?.getText('notes').insert(0, text);

/** Answers the page's request number `count` to open the notes. */
async function deliver(count = 1, notes = NOTES.id): Promise<void> {
  await waitFor(() => expect(sent('open_notes')).toBe(count));
  const doc = new Y.Doc();
  doc.getText('notes').insert(0, 'Agenda');
  const update = Buffer.from(Y.encodeStateAsUpdate(doc)).toString('base64');
  await push({ type: 'notes_update', notes, update, synced: { first_client_id: 0, state_vector: 'AA==' } });
}

async function openAs(role: string): Promise<Call> {
  const call = await joinAs(role);
  await push({ type: 'notes', notes: NOTES });
  call.togglePanel('notes');
  await shows('notes-status', 'Opening the notes…');
  await deliver();
  await shows('notes-panel', 'Agenda');
  return call;
}

it('stays connected until the edits are saved, even if the panel is closed', async () => {
  const call = await openAs('attendee');
  type(call, 'Our ');
  await shows('notes-status', 'Saving…');
  await click('close-panel');
  expect(sent('close_notes')).toBe(0);
  await push({ type: 'notes_update', notes: NOTES.id, saved: 1 });
  expect(sent('close_notes')).toBe(1);
});

it('tells an attendee why the notes are read-only', async () => {
  await openAs('attendee');
  expect([editors(), textsOf('notes-lock'), textsOf('panel-menu')]).toEqual([['true'], [], []]);
  await setSettings({ denied: ['edit_notes', 'share_screen'] });
  await shows('notes-read-only', 'The host locked the notes for attendees.');
  expect([editors(), textsOf('notes-show')]).toEqual([['false'], []]);
  await setSettings({ denied: ['chat'] });
  await shows('notes-read-only', "while they can't send chat messages");
});

it('lets a host lock, show and delete the notes', async () => {
  await openAs('host');
  await click('notes-lock');
  expect(await server.received(`PATCH ${MEETING}`)).toEqual({ attendee_permissions: { edit_notes: false } });
  await click('notes-show');
  expect(await server.received(`PATCH ${PATH}`)).toEqual({ shown: true });
  await click('panel-menu', 'action-delete-notes');
  await clickRole('button', 'Delete notes');
  await server.received(`DELETE ${PATH}`);
});

it('shares one connection between the panel and the stage', async () => {
  await openAs('attendee');
  await push({ type: 'notes', notes: { ...NOTES, shown: true } });
  await shows('notes-tile', 'Agenda');
  await announces('The notes are on the stage.');
  await click('close-panel');
  expect([sent('open_notes'), sent('close_notes')]).toEqual([1, 0]);
  await push({ type: 'notes', notes: NOTES });
  await isGone('notes-tile');
  expect(sent('close_notes')).toBe(1);
});

it('offers to copy what could not be saved', async () => {
  const call = await openAs('attendee');
  FakeSocket.unknown = 'edit_notes';
  type(call, 'Our ');
  await deliver(2);
  await shows('notes-refused', "Your latest changes to the notes weren't saved");
  await click('notes-copy');
  expect(await navigator.clipboard.readText()).toBe('Our Agenda');
  // The call itself asks too.
  call.dispose();
  await isGone('notes-panel');
  expect(asksBeforeLeaving()).toBe(true);
  call.notes.connection?.dismiss();
  expect(asksBeforeLeaving()).toBe(false);
});

it.each([
  ['a move to another room', () => push({ type: 'notes', notes: { ...NOTES, id: 'notes_2' } }), 'notes_2'],
  ['a refused edit', (call: Call) => ((FakeSocket.unknown = 'edit_notes'), type(call, 'Our ')), NOTES.id],
])('gives the focus to the new editor after %s', async (_, replace, id) => {
  const call = await openAs('attendee');
  const old = screen.getByTestId('notes-editor');
  old.focus();
  await replace(call);
  await deliver(2, id);
  await waitFor(() => expect(old.isConnected).toBe(false));
  await hasFocus('notes-editor');
});

it.each([
  ['the meeting ends', () => push({ type: 'meeting', state: 'ended' })],
  ['the user leaves', (call: Call) => call.meeting.leave()],
])('offers what was typed offline when %s', async (_, end) => {
  const call = await openAs('attendee');
  FakeSocket.slow = { 1: 'edit_notes' };
  type(call, 'Our ');
  await end(call);
  await isGone('notes-panel');
  const { Unsaved, connection } = call.notes;
  if (Unsaved && connection) render(Unsaved, { connection });
  await shows('notes-refused', 'The call ended before they could be sent.');
  await click('notes-copy');
  expect([await navigator.clipboard.readText(), asksBeforeLeaving()]).toEqual(['Our Agenda', true]);
  await click('notes-dismiss');
  expect([textsOf('notes-refused'), asksBeforeLeaving()]).toEqual([[], false]);
});

it('says why the notes do not open, and tries again', async () => {
  const call = await joinAs('host');
  FakeSocket.unknown = 'open_notes';
  call.togglePanel('notes');
  await shows('notes-error', 'Something went wrong');
  FakeSocket.unknown = undefined;
  await click('notes-retry');
  await deliver(2);
  await shows('notes-status', 'Saved');
});

it('renders stored notes with lists, and only with safe links', () => {
  const link = (text: string) => ({ kind: 'bullet' as const, spans: [{ text, link: text }] });
  const lines = [link('https://example.org/'), link('javascript:alert(1)')];
  render(NotesText, { lines: [{ kind: 'heading1', spans: [{ text: 'Ag' }, { text: 'enda', bold: true }] }, ...lines] });
  expect(screen.getByRole('heading', { level: 3 }).textContent).toBe('Agenda');
  expect(screen.getByRole('list').children).toHaveLength(2);
  expect(screen.getAllByRole('link').map(({ textContent }) => textContent)).toEqual(['https://example.org/']);
});
