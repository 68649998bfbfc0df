import { beforeEach, expect, it } from 'vitest';

import type { Meeting } from '../../meeting';
import type { CaptionInfo, Member, RecordingInfo } from '../../protocol/messages';
import { waitFor } from '../../testing/wait';
import { Captions } from '../captions/captions';
import { Recordings } from './recordings';

let handlers: Map<string, ((event: unknown) => void)[]>;
let requests: unknown[][];
/** The server's next response. */
let answer: Record<string, unknown>;
let me: Member;
let meeting: Meeting;

beforeEach(() => {
  [handlers, requests, answer] = [new Map(), [], {}];
  me = { id: 'me', name: 'Me', role: 'attendee', tracks: [] };
  const fake = {
    get me() {
      return me;
    },
    settings: {},
    everyone: new Map([
      ['host', { id: 'host', name: 'Ada', role: 'co_host', tracks: [] }],
      ['bob', { id: 'bob', name: 'Bob', role: 'attendee', tracks: [] }],
    ]),
    request: (request: object) => {
      requests.push([request]);
      return Promise.resolve({ type: 'ok' });
    },
    on: (name: string, handler: (event: unknown) => void) =>
      handlers.set(name, [...(handlers.get(name) ?? []), handler]),
    rest: (...request: unknown[]) => {
      requests.push(request);
      return Promise.resolve(answer);
    },
  };
  meeting = fake as unknown as Meeting;
});

const tell = (name: string, event: unknown): void => {
  for (const handler of handlers.get(name) ?? []) handler(event);
};
const recording = (id: string, more: Partial<RecordingInfo> = {}): RecordingInfo => ({
  id,
  status: 'active',
  started_at: '2026-01-01T10:00:00Z',
  ...more,
});
const line = (text: string, more: Partial<CaptionInfo> = {}): CaptionInfo => ({
  text,
  name: 'Ada',
  start: '',
  end: '',
  source: 'speech',
  participant: 'ada',
  ...more,
});

it('knows the recording of our room', () => {
  const recordings = new Recordings(meeting);
  tell('recordings', {
    recordings: [recording('a', { status: 'ready' }), recording('b'), recording('c', { room: 'r1', status: 'paused' })],
    consent_needed: true,
  });
  expect([recordings.current?.id, recordings.consentNeeded]).toEqual(['b', true]);
  me = { ...me, breakout_room: 'r1' };
  expect(recordings.current?.id).toBe('c');
});

it('forgets recordings that another node does not have any more', () => {
  const recordings = new Recordings(meeting);
  tell('recordings', { recordings: [recording('a')] });
  tell('settings', {});
  expect(recordings.list).toHaveLength(1);
  tell('joined', {});
  tell('settings', {});
  expect(recordings.list).toEqual([]);
});

it('records the room that we are in', async () => {
  const recordings = new Recordings(meeting);
  me = { ...me, breakout_room: 'r1' };
  await recordings.start();
  await recordings.stop('a');
  await recordings.answer(false);
  expect(requests).toEqual([
    ['POST', 'recordings/start', { room_id: 'r1' }],
    ['POST', 'recordings/stop', { recording_id: 'a' }],
    ['POST', 'recordings/consent', { consent: false }],
  ]);
});

it('gives consent to external processing only when told to, and knows no values of later versions', async () => {
  const recordings = new Recordings(meeting);
  await recordings.answer(true);
  await recordings.answer(true, 'text');
  await recordings.answer(false, 'speech');
  expect(requests.map(([, , body]) => body)).toEqual([
    { consent: true },
    { consent: true, external_processing: 'text' },
    { consent: false },
  ]);
  const read = [];
  for (const value of ['speech', 'text', null, 'video']) {
    answer = { external_processing: value };
    read.push((await recordings.notice()).externalProcessing);
  }
  expect(read).toEqual(['speech', 'text', undefined, undefined]);
});

it('asks again for hosts only', async () => {
  const recordings = new Recordings(meeting);
  let asked = 0;
  recordings.on('asked', () => (asked += 1));
  tell('data', { topic: 'recording-consent', participant: 'bob' });
  tell('data', { topic: 'pointer', participant: 'host' });
  expect(asked).toBe(0);
  tell('data', { topic: 'recording-consent', participant: 'host' });
  expect(asked).toBe(1);
  await recordings.ask();
  await recordings.ask('bob');
  expect(requests).toEqual([
    [{ type: 'data', topic: 'recording-consent' }],
    [{ type: 'data', topic: 'recording-consent', to: 'bob' }],
  ]);
});

it('loads all answers of a large meeting', async () => {
  answer = {
    consents: [
      { participant_id: 'a', consent: 'agreed' },
      { participant_id: 'b', consent: null },
      { participant_id: 'c', consent: 'declined' },
    ],
  };
  await expect(new Recordings(meeting).allConsents()).resolves.toEqual({ agreed: ['a'], declined: ['c'] });
});

it('adds what was said before we came, in its order', async () => {
  const captions = new Captions(meeting);
  tell('captions', { captions: [line('third', { id: '12-0' }), line('fo', { participant: 'bob', interim: true })] });
  answer = { captions: [line('first', { id: '9-1' }), line('second', { id: '9-2' }), line('third', { id: '12-0' })] };
  await captions.loadEarlier();
  await captions.loadEarlier();
  expect(captions.lines.map(({ text }) => text)).toEqual(['first', 'second', 'third', 'fo']);
  expect(requests).toHaveLength(1);
  tell('joined', {});
  await captions.loadEarlier();
  expect(requests, 'some may have been missed').toHaveLength(2);
});

it('keeps captions in the order in which they were said', async () => {
  const captions = new Captions(meeting);
  const at = (second: number, id: string): CaptionInfo =>
    line(String(second), { id, start: `2026-01-01T10:00:0${String(second)}Z` });
  const texts = (): string => captions.lines.map(({ text }) => text).join('');
  tell('captions', { captions: [at(4, '10-0'), at(2, '11-0'), at(5, '12-0')] });
  expect(texts()).toBe('245');
  answer = { captions: [at(1, '9-0'), at(3, '8-0')] };
  await captions.loadEarlier();
  expect(texts()).toBe('12345');
});

it('keeps no captions that were deleted', async () => {
  const captions = new Captions(meeting);
  const texts = (): string[] => captions.lines.map(({ text }) => text);
  tell('captions', {
    captions: [line('one', { id: '9-0' }), line('two', { id: '9-1' }), line('fo', { interim: true })],
  });
  tell('captions_changed', {});
  expect([texts(), requests], 'nobody has wanted to read them').toEqual([['fo'], []]);
  answer = { captions: [line('two', { id: '9-1' })] };
  await captions.loadEarlier();
  expect(texts()).toEqual(['two', 'fo']);
  // The response to a request made before a deletion arrives after the deletion.
  tell('joined', {});
  const early = captions.loadEarlier();
  answer = { captions: [] };
  tell('captions_changed', {});
  await early;
  await waitFor(() => expect(requests).toHaveLength(3));
  expect(texts()).toEqual(['fo']);
});

it('writes captions with the times of the server', async () => {
  const captions = new Captions(meeting);
  tell('joined', { time: new Date(Date.now() + 60_000).toISOString() });
  const since = Date.now() - 3000;
  await captions.write('Good morning.', { participant: 'ada', since });
  const [[, , body]] = requests as [[string, string, { captions: { text: string; start: string; end: string }[] }]];
  const [{ text, start, end } = { text: '', start: '', end: '' }] = body.captions;
  const off = (time: string, expected: number): number => Math.abs(Date.parse(time) - expected);
  expect([text, off(start, since + 60_000) < 1000, off(end, Date.now() + 60_000) < 1000]).toEqual([
    'Good morning.',
    true,
    true,
  ]);
});

it('replaces interim captions of the same person', () => {
  const captions = new Captions(meeting);
  const texts = (): string[] => captions.lines.map(({ text }) => text);
  tell('captions', { captions: [line('Good', { interim: true })] });
  tell('captions', {
    captions: [line('Hello', { participant: 'bob', interim: true }), line('Good mor', { interim: true })],
  });
  expect(texts()).toEqual(['Hello', 'Good mor']);
  tell('captions', { captions: [line('Good morning.')] });
  tell('captions', { captions: [line('How', { interim: true })] });
  expect(texts()).toEqual(['Hello', 'Good morning.', 'How']);
  tell('captions', { captions: [line('', { interim: true })] });
  expect(texts()).toEqual(['Hello', 'Good morning.']);
  tell('room', 'r1');
  expect(texts()).toEqual([]);
});
