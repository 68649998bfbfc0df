import type { RecordingDetails } from '@plenary/client';
import { cleanup, fireEvent, render, screen, waitFor } from '@testing-library/svelte/pure';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';

import { inBrowser } from '../../storage/store';
import { click, clickRole, fill, isGone, press, shows, showsAlert, textsOf } from '../../testing/page';
import { COMPOSED, LAYOUT, RECORDING, span } from '../../testing/recordings';
import { server, signedIn } from '../../testing/server';
import { savePosition, startPosition } from './player/resume';
import RecordingList from './RecordingList.svelte';
import RecordingPage from './RecordingPage.svelte';

const LIST = '/api/meeting/m1/recordings';
const PATH = `${LIST}/r1`;
const load = <T>(request: () => Promise<T>): Promise<T> => request();
const change = (changes: Partial<RecordingDetails>): void =>
  server.respond(`GET ${PATH}`, { ...RECORDING, ...changes });

const LINE = { ...span(3, 6), id: 'l1', participant_id: null, participant_name: '', text: 'Cells' };
const POINTS = [
  { type: 'task', text: 'Read <a href="https://a.example">this</a>', start_ms: 5000 },
  { type: 'key_point', text: 'Cells divide.', start_ms: 35_000 },
];
const SUMMARY = {
  machine_made: true,
  edited: false,
  released: false,
  revision: 7,
  points: POINTS.map((one) => ({ ...one, url: '' })),
};
const setSummary = (fields: object): void =>
  server.respond(`GET ${PATH}/summary`, { summary: null, progress: null, can_create: false, ...fields });

async function openPage(changes: Partial<RecordingDetails> = {}, lines: object[] = [], summary = {}): Promise<void> {
  change(changes);
  setSummary(summary);
  server.respond(`GET ${PATH}/playback`, LAYOUT);
  server.respond(`GET ${PATH}/transcript`, { lines });
  server.respond(`GET ${PATH}/thumbnail`, {});
  render(RecordingPage, { api: signedIn().api, meeting: 'm1', id: 'r1', hasList: true, load });
  await screen.findByTestId('player');
}

const seek = (seconds: number) =>
  fireEvent.input(screen.getByTestId('position'), { target: { value: seconds * 1000 } });
const position = (): number => Number(screen.getByTestId('player').dataset['position']) / 1000;

function found(id: string, text: string): object {
  const url = `https://node/m/m1/recordings/${id}`;
  const match = { type: 'slide', start_ms: 7000, text, page: 2, participant_name: null, url: `${url}?t=7` };
  return {
    id,
    title: 'Mitosis',
    started_at: RECORDING.started_at,
    start_ms: 2000,
    page_url: url,
    matches: [match],
    has_more_matches: false,
  };
}

beforeEach(() => void vi.spyOn(HTMLMediaElement.prototype, 'canPlayType').mockReturnValue('probably'));

it('plays without the combined video and without asking for it, and offers no downloads to those who may only play', async () => {
  await openPage({ access: 'play', tracks: [] });
  await screen.findByTestId('poster');
  expect(server.queries.get(`GET ${PATH}`)).toEqual({ compose: 'false' });
  expect(['downloads', 'picture', 'edit-recording', 'summary'].flatMap((id) => textsOf(id))).toEqual([]);
  expect(textsOf('chapter', '.wrap-text').slice(0, 3)).toEqual(['<b>Cells</b>', 'Ada', 'Slide 2']);
  expect(textsOf('recorded-slide')).toEqual(['Slide 1: <b>Cells</b>\ndivide']);
});

it('opens on the transcript if there is one, and asks for the combined video when somebody wants to download it', async () => {
  const composition = { status: 'waiting', percent: 0, problem: null, on_demand: true } as const;
  await openPage({ access: 'download', tracks: [], composition }, [LINE]);
  await waitFor(() => expect(screen.getByTestId('show-transcript').getAttribute('aria-pressed')).toBe('true'));
  expect([textsOf('download'), textsOf('tracks'), textsOf('composition')]).toEqual([['Combined video (MP4)'], [], []]);
  change({ composition: { status: 'composing', percent: 40, problem: null } });
  await click('download');
  await shows('composition', '40%');
  expect(server.queries.get(`GET ${PATH}`)).toEqual({});
});

it('tells a browser without the codec whether it will get the combined video, and plays that', async () => {
  vi.spyOn(HTMLMediaElement.prototype, 'canPlayType').mockImplementation((type) =>
    type.includes('vp8') ? '' : 'maybe',
  );
  await openPage();
  await shows('lacks-codec', 'Try another browser');
  cleanup();
  await openPage({ composition: { status: 'waiting', percent: 0, problem: null } });
  await shows('lacks-codec', 'is being made');
  expect(server.queries.get(`GET ${PATH}`)).toEqual({});
  change(COMPOSED);
  await clickRole('button', /Combined video/u);
  await isGone('lacks-codec');
  await waitFor(() => expect(document.querySelector('video.shown')?.getAttribute('data-medium')).toBe('recording.mp4'));
});

it("starts at a link's time, and after a reload where the viewer was", async () => {
  savePosition('r1', 50_000);
  history.replaceState(null, '', '/m/m1/recordings/r1?t=12.5#share=a.b');
  await openPage({ start_ms: 2000, by_share: true, access: 'play' });
  expect([position(), textsOf('time'), textsOf('poster')]).toEqual([12.5, ['0:10 / 0:58'], []]);
  await press('position', '{ArrowRight}');
  const copied = vi.spyOn(navigator.clipboard, 'writeText').mockResolvedValue();
  await click('copy-moment');
  expect(copied.mock.calls).toEqual([[`${location.origin}/m/m1/recordings/r1?t=17.5#share=a.b`]]);
  cleanup();
  await openPage();
  expect([position(), location.search, location.hash]).toEqual([17.5, '', '#share=a.b']);
  await seek(60);
  expect(startPosition('r1'), 'it starts again after its end').toBeUndefined();
});

it("starts after the gap that a link's time is in", async () => {
  history.replaceState(null, '', '/m/m1/recordings/r1?t=22');
  await openPage();
  expect(position()).toBe(30);
});

it("does not pass on an instructor's link", async () => {
  history.replaceState(null, '', '/m/m1/recordings/r1#share=a.b');
  server.respond(`GET ${LIST}/search`, { recordings: [found('r1', 'cells')], unreadable: [] });
  await openPage({ by_share: true });
  expect(textsOf('copy-moment')).toEqual([]);
  await fill({ search: 'cells' });
  expect((await screen.findByTestId('match')).getAttribute('href')).toBe('/m/m1/recordings/r1?t=7');
  cleanup();
  await openPage();
  const copied = vi.spyOn(navigator.clipboard, 'writeText').mockResolvedValue();
  await click('copy-moment');
  expect(copied.mock.calls).toEqual([[`${location.origin}/m/m1/recordings/r1?t=0`]]);
});

it('asks again for a transcript that failed, and hides a recording for as long as it is withdrawn', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'], shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  await openPage({ missing: 'unavailable' }, [LINE]);
  await shows('line', 'Cells');
  server.refuse(`GET ${PATH}`, 404, { code: 'RECORDING_NOT_FOUND' });
  vi.advanceTimersByTime(5000);
  await Promise.all([shows('gone', "isn't available"), isGone('line'), isGone('player')]);
  change({});
  server.respond(`GET ${PATH}/playback`, { ...LAYOUT, version: 'v2' });
  server.refuse(`GET ${PATH}/transcript`, 500, { code: 'INTERNAL_ERROR' });
  vi.advanceTimersByTime(15_000);
  await screen.findByTestId('player');
  expect(textsOf('line')).toEqual([]);
  server.respond(`GET ${PATH}/transcript`, { lines: [{ ...LINE, text: 'Walls' }] });
  vi.advanceTimersByTime(15_000);
  await shows('line', 'Walls');
});

it('keeps a limited number of positions, and ignores damaged ones', () => {
  history.replaceState(null, '', '?t=soon');
  inBrowser.setJson('plenary.positions', [null, ['r0', 'x']]);
  expect(startPosition('r0')).toBeUndefined();
  for (let index = 0; index <= 200; index++) savePosition(`r${String(index)}`, index);
  expect(['r0', 'r1', 'r200'].map(startPosition)).toEqual([undefined, 1, 200]);
});

it('jumps to a match in this recording', async () => {
  server.respond(`GET ${LIST}/search`, { recordings: [found('r1', 'Two <i>cells</i>')], unreadable: [] });
  await openPage();
  await fill({ search: 'CELL' });
  await shows('match', 'Two <i>cells</i>');
  expect([textsOf('found-recording', 'h2'), textsOf('match', 'mark')]).toEqual([['In this recording'], ['cell']]);
  await click('match');
  expect([position(), textsOf('not-searched')]).toEqual([7, []]);
});

it('searches a series beyond pages without matches', async () => {
  server.respond(`GET ${LIST}`, { recordings: [{ ...RECORDING, status: 'failed', title: 'Meiosis' }] });
  server.respond(`GET ${LIST}/search`, { recordings: [found('r3', 'cells')], unreadable: [] });
  const empty = Response.json({ success: true, data: { recordings: [], unreadable: ['r2'] }, next_cursor: 'c2' });
  vi.stubGlobal('fetch', (url: string, init: RequestInit) =>
    url.endsWith('q=cells') ? Promise.resolve(empty) : server.fetch(url, init),
  );
  render(RecordingList, { api: signedIn().api, meeting: 'm1', hasEnded: true, load });
  await shows('recording', 'Meiosis');
  await fill({ search: 'cells' });
  await shows('match', '0:05');
  await shows('not-searched', "weren't searched");
  expect(screen.getByTestId('match').getAttribute('href')).toBe('/m/m1/recordings/r3?t=7');
  expect([server.queries.get(`GET ${LIST}`), server.queries.get(`GET ${LIST}/search`)]).toEqual([
    { compose: 'false' },
    { q: 'cells', cursor: 'c2' },
  ]);
});

it('lets a host set a title, cut, undo, and delete a cut after a confirmation', async () => {
  const cuts = [
    { ...span(0, 2), deleted: true },
    { ...span(50, 60), deleted: false },
  ];
  await openPage({ can_change: true, cuts });
  await click('edit-recording');
  const saves = async (route: string, body: object): Promise<void> => {
    expect(await server.received(route)).toEqual(body);
    await shows('edit-saved', 'Saved');
  };
  await fill({ 'recording-title': ' Mitosis ' });
  await click('save-title');
  await saves(`PATCH ${PATH}`, { title: 'Mitosis' });
  await seek(15);
  await click('cut-stretch');
  await seek(5);
  await click('cut-stretch');
  await saves(`PATCH ${PATH}`, { cuts: [span(5, 15), span(50, 60)] });
  await click('undo-cut');
  await saves(`PATCH ${PATH}`, { cuts: [] });
  await click('play-uncut');
  await waitFor(() => expect(server.queries.get(`GET ${PATH}/playback`)).toEqual({ uncut: 'true' }));
  await click('purge-cut');
  server.checkNothingElse();
  await click('purge-cut-now');
  await saves(`POST ${PATH}/purge`, { cuts: [span(50, 60)] });
  server.refuse(`PATCH ${PATH}`, 409, { code: 'RECORDING_HELD' });
  await click('cut-before');
  expect(await server.received(`PATCH ${PATH}`)).toEqual({ cuts: [span(0, 5), span(50, 60)] });
  await showsAlert('on hold');
  await click('edit-recording');
  await waitFor(() => expect(server.queries.get(`GET ${PATH}/playback`)).toEqual({}));
});

it("keeps another host's cut, and makes no empty one", async () => {
  await openPage({ can_change: true, start_ms: 20 });
  await click('edit-recording', 'cut-before');
  change({ can_change: true, cuts: [{ ...span(30, 35), deleted: false }] });
  await seek(50);
  await click('cut-after');
  expect(await server.received(`PATCH ${PATH}`)).toEqual({ cuts: [span(30, 35), span(50, 60)] });
  await shows('edit-saved', 'Saved');
});

it('offers no changes of cuts or lines during a hold', async () => {
  await openPage({ can_change: true, hold: true, cuts: [{ ...span(50, 60), deleted: false }] }, [LINE]);
  await shows('line', 'Cells');
  await click('edit-recording');
  await shows('editor', 'on hold');
  expect(['cut-before', 'undo-cut', 'purge-cut', 'correct-line'].flatMap((id) => textsOf(id))).toEqual([]);
});

it('says that the transcript and the summary are being made, and loads each when it is done', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'], shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  await openPage({ can_change: true, transcription: { status: 'waiting', problem: 'the server is down' } });
  await shows('transcribing', 'the server is down');
  change({ can_change: true });
  server.respond(`GET ${PATH}/transcript`, { lines: [LINE] });
  setSummary({ progress: { status: 'running', problem: null } });
  vi.advanceTimersByTime(5000);
  await Promise.all([shows('line', 'Cells'), isGone('transcribing'), shows('summary-status', 'is being made')]);
  setSummary({ summary: SUMMARY });
  vi.advanceTimersByTime(5000);
  await shows('summary-point', 'Cells divide.');
  expect(textsOf('summary-status')).toEqual(['Only hosts see this.']);
});

it('lets a host correct and delete a line, and keeps what they typed if that fails', async () => {
  await openPage({ can_change: true }, [LINE], { summary: SUMMARY });
  await click('correct-line');
  await fill({ 'edited-text': ' Cell\nwalls ' });
  server.refuse(`PATCH ${PATH}/transcript/l1`, 409, { code: 'RECORDING_HELD' });
  await click('save-text');
  await server.received(`PATCH ${PATH}/transcript/l1`);
  await showsAlert('on hold');
  server.respond(`PATCH ${PATH}/transcript/l1`, {});
  server.respond(`GET ${PATH}/transcript`, { lines: [{ ...LINE, text: 'Cell walls' }] });
  await press('edited-text', '{Enter}');
  expect(await server.received(`PATCH ${PATH}/transcript/l1`)).toEqual({ text: 'Cell walls' });
  await Promise.all([shows('line', 'Cell walls'), isGone('text-dialog')]);
  server.respond(`GET ${PATH}/transcript`, { lines: [] });
  await shows('summary', 'Cells divide.');
  setSummary({});
  await click('correct-line', 'delete-text', 'delete-text-now');
  await server.received(`DELETE ${PATH}/transcript/l1`);
  await Promise.all([isGone('line'), isGone('summary')]);
});

it('shows a student the summary as machine-made text, whose points jump to their moments', async () => {
  await openPage({}, [LINE], { summary: { ...SUMMARY, edited: true, released: true } });
  await Promise.all([shows('summary-origin', 'language model, and edited by a host'), shows('line', 'Cells')]);
  expect(textsOf('summary', 'h3')).toEqual(['Key points', 'Tasks']);
  expect(textsOf('summary-point', 'bdi')).toEqual([POINTS[1]?.text, POINTS[0]?.text]);
  expect([textsOf('summary', ':is(a, button)').length, textsOf('correct-line')]).toEqual([2, []]);
  await clickRole('button', /Cells divide/u);
  expect(position()).toBe(35);
});

it('lets a host edit the summary without releasing it, release it, replace it and delete it', async () => {
  await openPage({ can_change: true }, [], { summary: SUMMARY, can_create: true });
  const [task, point] = POINTS;
  const saves = async (points: unknown[]): Promise<void> => {
    expect(await server.received(`PATCH ${PATH}/summary`)).toEqual({ points, released: false, revision: 7 });
    await isGone('text-dialog');
  };
  await clickRole('button', 'Edit the point at 0:35');
  await fill({ 'edited-text': 'Exam in May', 'point-type': 'decision' });
  await click('save-text');
  await saves([task, { ...point, type: 'decision', text: 'Exam in May' }]);
  await clickRole('button', 'Edit the point at 0:35');
  await click('delete-text', 'delete-text-now');
  await saves([task]);
  await seek(12);
  await click('add-point');
  await fill({ 'edited-text': 'Walls' });
  await click('save-text');
  await saves([task, { type: 'key_point', text: 'Walls', start_ms: 12_000 }, point]);

  setSummary({ summary: { ...SUMMARY, released: true }, can_create: true });
  await click('release-summary');
  expect(await server.received(`PATCH ${PATH}/summary`)).toEqual({ released: true, revision: 7 });
  await shows('release-summary', 'Withdraw');
  setSummary({ summary: SUMMARY, can_create: true, progress: { status: 'waiting', problem: null } });
  await click('create-summary', 'create-summary-now');
  await server.received(`POST ${PATH}/summary`);
  await shows('summary-status', 'is being made');
  setSummary({});
  await click('delete-summary', 'delete-summary-now');
  await server.received(`DELETE ${PATH}/summary`);
  await isGone('summary');
});

it('shows the new summary instead of releasing one that the host has not read', async () => {
  await openPage({ can_change: true }, [], { summary: SUMMARY });
  await shows('summary', 'Cells divide.');
  setSummary({ summary: { ...SUMMARY, revision: 8, points: [{ ...POINTS[1], text: 'Walls grow.' }] } });
  server.refuse(`PATCH ${PATH}/summary`, 409, { code: 'CONFLICT' });
  await click('release-summary');
  await server.received(`PATCH ${PATH}/summary`);
  await Promise.all([showsAlert('the summary has changed'), shows('summary-point', 'Walls grow.')]);
});

it('lets a host request a transcript', async () => {
  await openPage({ can_change: true, can_transcribe: true });
  change({ can_change: true, can_transcribe: true, transcription: { status: 'waiting', problem: null } });
  await click('show-transcript', 'transcribe');
  await server.received(`POST ${PATH}/transcript`);
  await Promise.all([shows('transcribing', 'is being made'), isGone('transcribe')]);
});

it('drops the summary that a cut has withdrawn', async () => {
  await openPage({ can_change: true }, [], { summary: SUMMARY });
  await shows('summary', 'Cells divide.');
  change({ can_change: true, cuts: [{ ...span(0, 10), deleted: false }] });
  server.respond(`GET ${PATH}/playback`, { ...LAYOUT, version: 'v2' });
  setSummary({ can_create: true });
  await seek(10);
  await click('edit-recording', 'cut-before');
  await server.received(`PATCH ${PATH}`);
  await isGone('summary-point');
  await shows('create-summary', 'Create summary');
});

it.each([
  ['its page', () => openPage({ access: 'play', recorded_as: 'p1' })],
  [
    'the list, if it is withheld',
    () => {
      server.respond(`GET ${LIST}`, { recordings: [], recorded_as: 'p1' });
      render(RecordingList, { api: signedIn().api, meeting: 'm1', hasEnded: true, load });
      return screen.findByTestId('erase-me');
    },
  ],
])('lets someone who is in a recording remove themselves on %s', async (_, open) => {
  await open();
  await click('erase-me');
  await click('erase-me-now');
  await server.received('DELETE /api/meeting/m1/participants/p1/recordings');
  await shows('erased-me', 'You will be removed');
  expect(textsOf('erase-me')).toEqual([]);
});

it('offers no removal to those who are not in the recording, and tells a host that a summary needs a new release', async () => {
  await openPage({ can_change: true }, [], { summary: { ...SUMMARY, needs_release: true } });
  await shows('summary-status', 'release it again');
  expect(textsOf('erase-me')).toEqual([]);
});
