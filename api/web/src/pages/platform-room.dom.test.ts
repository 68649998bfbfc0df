import type { SlidesInfo } from '@plenary/client';
import { cleanup, render } from '@testing-library/svelte/pure';
import { expect, it, vi } from 'vitest';

import type { Call } from '../call/call.svelte';
import { createCall, joinAs, MEETING, push, setMember, STARTED_AT } from '../testing/call';
import { click, isGone, shows, textsOf } from '../testing/page';
import { server } from '../testing/server';
import CallView from './CallView.svelte';

// pdf.js needs a real canvas, so the browser tests cover it. Here, every PDF has one page.
vi.mock('../features/slides/render', () => ({
  openPdf: async () => ({ pages: 1, render: async () => ({ text: '' }), close: () => undefined }),
}));

const PLATFORM = `${MEETING}/platform`;
const SENT = { id: 'one', deck: 'deck', name: 'Heat.pdf', status: 'ready', error: null };

const setRoom = (room: object): void =>
  server.respond(`GET ${PLATFORM}`, { welcome: null, unsupported: [], documents: [], ...room });
const setDeck = (id: string, slides: SlidesInfo): Promise<void> =>
  push({ type: 'whiteboards', whiteboards: [{ id, name: 'Heat', created_at: STARTED_AT, slides }] });

/** `prepare` runs before the page is rendered. */
async function joinRoom(role: string, room: object, prepare?: () => unknown): Promise<Call> {
  const call = createCall(role);
  server.respond(`POST ${MEETING}/join`, {
    access_token: 'token',
    participant_id: 'me',
    meeting_info: { host: 'plenary-app:moodle' },
  });
  server.respond(`GET ${PLATFORM}/documents/one`, { header: '%PDF-' });
  setRoom(room);
  await call.join('Me', undefined);
  await server.received(`POST ${MEETING}/join`);
  await prepare?.();
  await setMember('Me', { role });
  render(CallView, { call });
  return call;
}

async function isImported({ isShown }: { isShown: boolean }): Promise<void> {
  expect(await server.received(`PUT ${PLATFORM}/documents/one/deck`)).toEqual({ name: 'Heat' });
  await server.received(`PUT ${MEETING}/whiteboards/deck/slides/1`);
  if (isShown) expect(await server.received(`PATCH ${MEETING}/whiteboards/deck`)).toEqual({ shown: true });
  await server.received(`DELETE ${PLATFORM}/documents/one`);
}

it('asks for nothing in an ordinary meeting', async () => {
  await joinAs('host');
  await vi.dynamicImportSettled();
  expect(server.queries.has(`GET ${PLATFORM}`)).toBe(false);
});

it('shows the welcome message as text', async () => {
  await joinRoom('attendee', { welcome: 'Read <b>this</b>' });
  await shows('platform-welcome', 'Read <b>this</b>');
  await click('dismiss-platform');
  await isGone('platform-welcome');
});

it('tells a host what has not worked, but not again after a reload', async () => {
  const documents = [{ ...SENT, status: 'failed', error: 'the platform answered 404' }];
  const call = await joinRoom('host', { welcome: 'Hello', unsupported: ['webcamsOnlyForModerator'], documents });
  await shows('platform-unsupported', "showing attendees' cameras only to hosts");
  await click('dismiss-platform');
  await shows('platform-failed', "Heat.pdf couldn't be added");
  await shows('platform-failed', 'the platform answered 404');
  await click('dismiss-platform');
  await server.received(`DELETE ${PLATFORM}/documents/one`);
  cleanup();
  render(CallView, { call });
  await shows('platform-welcome', 'Hello');
});

it('shows a document once the node has downloaded it', async () => {
  vi.useFakeTimers({ shouldAdvanceTime: true });
  await joinRoom('host', { welcome: 'Hello', documents: [{ ...SENT, status: 'loading' }] });
  await shows('platform-welcome', 'Hello');
  server.checkNothingElse();
  setRoom({ documents: [SENT] });
  await vi.advanceTimersByTimeAsync(2000);
  await isImported({ isShown: true });
});

it('leaves the import to the first host, until that one loses the connection', async () => {
  await joinRoom('host', { welcome: 'Hello', documents: [SENT] }, () => setMember('Ada', { role: 'host' }));
  await shows('platform-welcome', 'Hello');
  expect(server.queries.has(`GET ${PLATFORM}/documents/one`)).toBe(false);
  await setMember('Ada', { role: 'host', reconnecting: true });
  await isImported({ isShown: true });
});

it.each([
  ['a second deck', 'other'],
  ['a deck that was shown before a reload', 'deck'],
])('only announces %s', async (_, id) => {
  await joinRoom('host', { documents: [SENT] }, () => setDeck(id, { pages: 1, ready: 1, presenter: 'me' }));
  await isImported({ isShown: false });
  await shows('notices', 'Heat.pdf');
});

it('keeps a document whose import has failed, and tries again on request', async () => {
  await joinRoom('host', { documents: [SENT] }, () =>
    server.refuse(`GET ${PLATFORM}/documents/one`, 503, { code: 'STORAGE_UNAVAILABLE' }),
  );
  await shows('platform-failed', 'Heat.pdf');
  server.respond(`GET ${PLATFORM}/documents/one`, { header: '%PDF-' });
  await click('retry-document');
  await isImported({ isShown: true });
  await isGone('platform-failed');
});

it('offers to pause the recording, but not to stop it', async () => {
  await joinRoom('host', {});
  await push({ type: 'recordings', recordings: [{ id: 'recording_1', status: 'active', started_at: STARTED_AT }] });
  await click('recording-indicator');
  await shows('recording-dialog', 'The recording ends with the meeting.');
  expect([...textsOf('pause-recording'), ...textsOf('stop-recording')]).toEqual(['Pause']);
});
