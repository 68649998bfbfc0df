import type { Meeting, RecordingInfo, RecordingList } from '@plenary/client';
import { beforeEach, expect, it, vi } from 'vitest';

import { waitFor } from '../../../../client/src/testing/wait';
import { Notices } from '../../ui/notices.svelte';
import { CaptionState } from '../captions/captions.svelte';
import { RecordingState } from './recordings.svelte';

let listeners: Map<string, ((event: unknown) => void)[]>;
/** The server's response to each request. */
let answer: () => Promise<object>;
let requests: unknown[];
let meeting: Meeting;
let notices: Notices;
let recordings: RecordingState;

beforeEach(() => {
  [listeners, requests, answer] = [new Map(), [], () => Promise.resolve({})];
  const fake = {
    me: {},
    everyone: new Map([['host', { role: 'host' }]]),
    settings: {},
    on: (name: string, listener: (event: unknown) => void) =>
      listeners.set(name, [...(listeners.get(name) ?? []), listener]),
    rest: (...request: unknown[]) => {
      requests.push(request);
      return answer();
    },
  };
  meeting = fake as unknown as Meeting;
  notices = new Notices();
  recordings = new RecordingState(meeting, notices, 'https://a.example/m/m1', () => undefined);
  vi.useFakeTimers();
  return () => vi.useRealTimers();
});

const tell = (name: string, event: unknown = {}): void => listeners.get(name)?.forEach((listener) => listener(event));
const recording = (status: RecordingInfo['status'], more: Partial<RecordingInfo> = {}): RecordingInfo => ({
  id: 'r1',
  status,
  started_at: '',
  ...more,
});
const tellRecordings = (list: RecordingInfo[], more: Partial<RecordingList> = {}): void =>
  tell('recordings', { recordings: list, ...more });
const shown = (): string[] => notices.shown.map(({ title, text }) => `${title} ${text}`.trim());

it('asks until there is an answer, and once more when a host wants that', async () => {
  tellRecordings([recording('active')], { consent_needed: true });
  expect([recordings.asks, shown()]).toEqual([true, []]);
  await recordings.answer(false);
  expect([recordings.asks, recordings.consent]).toEqual([false, 'declined']);
  tell('data', { topic: 'recording-consent', participant: 'host' });
  expect(recordings.asks).toBe(true);
  answer = () => Promise.reject(new Error('no connection'));
  await expect(recordings.answer(true)).rejects.toThrow();
  expect([recordings.asks, recordings.consent], 'nothing has changed').toEqual([true, 'declined']);
  answer = () => Promise.resolve({});
  await recordings.answer(true);
  tell('data', { topic: 'recording-consent', participant: 'host' });
  expect(recordings.asks, 'whoever has agreed is not asked').toBe(false);
});

it('sends the answer that was given before joining, and does not ask meanwhile', async () => {
  recordings.prepareAnswer(true);
  tell('joined');
  tellRecordings([recording('active')], { consent_needed: true });
  expect([recordings.asks, requests]).toEqual([false, [['POST', 'recordings/consent', { consent: true }]]]);
  await waitFor(() => expect(recordings.consent).toBe('agreed'));
  tell('joined');
  expect(requests, 'only once').toHaveLength(1);
});

it('follows the server, and says what changes', () => {
  tellRecordings([recording('active')], { consent: 'agreed' });
  expect([recordings.current?.status, shown()]).toEqual([
    'active',
    ["This meeting is being recorded. You're being recorded."],
  ]);
  tellRecordings([recording('paused')], { consent: 'agreed' });
  expect([recordings.current?.status, shown()]).toEqual([
    'paused',
    ["The recording is paused. You're being recorded."],
  ]);
  tellRecordings([], { consent: 'agreed' });
  expect([recordings.current, recordings.wasRecorded, shown()]).toEqual([undefined, true, ['Recording has stopped.']]);
  tellRecordings([recording('ready'), recording('ready', { id: 'r0' })]);
  expect(shown().at(-1)).toBe('The recording is ready. Click to play it.');
  expect(notices.shown, 'others were there before').toHaveLength(2);
});

it('does not say that a recording has stopped when the user only leaves its room', () => {
  tellRecordings([recording('active')], { consent: 'agreed' });
  notices.dismiss('recording');
  Object.assign(meeting, { me: { breakout_room: 'b1' } });
  tell('room');
  expect([recordings.current, shown()]).toEqual([undefined, []]);
});

it('shows hosts a problem until it is resolved', () => {
  tellRecordings([recording('active', { problem: 'the disk is full' })]);
  vi.advanceTimersByTime(60_000);
  expect([recordings.problem, shown()]).toEqual([
    'the disk is full',
    ["There's a problem with the recording. the disk is full"],
  ]);
  tellRecordings([recording('active')]);
  expect([recordings.problem, shown()]).toEqual([undefined, []]);
});

it('says once that there are captions, and takes them away when they were read', () => {
  const captions = new CaptionState(meeting, notices);
  const line = { participant: 'ada', name: 'Ada', text: 'Hello', start: '', end: '', source: 'person' };
  tell('captions', { captions: [{ ...line, id: '1-0' }] });
  expect([captions.isAvailable, captions.recent.length, shown()]).toEqual([
    true,
    1,
    ['Captions are available. Click to show them.'],
  ]);
  notices.shown[0]?.run?.();
  expect(captions.isShown).toBe(true);
  vi.advanceTimersByTime(20_000);
  expect([captions.recent, captions.lines.length, shown()]).toEqual([[], 1, []]);
  captions.show(false);
  tell('captions', { captions: [{ ...line, id: '2-0' }] });
  expect([captions.recent.length, shown()]).toEqual([1, []]);
  tell('captions_changed');
  expect([captions.recent, captions.lines], 'they were deleted').toEqual([[], []]);
  captions.stop();
});
