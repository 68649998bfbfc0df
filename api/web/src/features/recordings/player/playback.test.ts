import type { RecordedTrack, RecordingDetails } from '@plenary/client';
import { beforeEach, expect, it, vi } from 'vitest';

import { waitFor } from '../../../../../client/src/testing/wait';
import { ELEMENTS } from './element-pool.svelte';
import { Playback } from './playback.svelte';

/** An element that plays as fast as the clock. */
class FakeElement {
  currentTime = 0;
  readyState = 4;
  seeking = false;
  paused = true;
  ended = false;
  playbackRate = 1;
  volume = 1;
  muted = false;
  duration = 60;
  src = '';
  /** `play()` was called during a click. */
  isUnlocked = false;
  play = (): Promise<void> => {
    this.isUnlocked ||= isClick;
    if (!this.isUnlocked) return Promise.reject(new DOMException('no click', 'NotAllowedError'));
    this.paused = false;
    return Promise.resolve();
  };
  pause = (): void => void (this.paused = true);
  load = (): void => void Object.assign(this, { currentTime: 0, paused: true, readyState: loadsUpTo });
  removeAttribute = (): void => void (this.src = '');
}

const span = (start: number, end: number): { start_ms: number; end_ms: number } => ({
  start_ms: start * 1000,
  end_ms: end * 1000,
});
const track = (source: RecordedTrack['source'], start: number): RecordedTrack =>
  ({
    name: source,
    source,
    participant_id: 'ada',
    active: [span(start, 20), span(30, 60)],
    speech: [span(start, 60)],
    ...span(start, 60),
    url: `https://node/files/${source}?key=1`,
  }) as unknown as RecordedTrack;

const recording = {
  ...span(0, 60),
  gaps: [span(20, 30)],
  speakers: [{ participant_id: 'ada', ...span(0, 60) }],
  screens: [],
  whiteboards: [],
  files: [],
  tracks: [track('camera', 2), track('microphone', 0)],
} as unknown as RecordingDetails;

let renewals: number;
let isOffline: boolean;
let isClick: boolean;
/** The `readyState` of an element with a new file. */
let loadsUpTo: number;
let playback: Playback;
let pool: FakeElement[];
const page = { hidden: false };

const element = (name: string): FakeElement => pool.find(({ src }) => src.includes(name)) ?? (undefined as never);
const links = (): string[] => pool.map(({ src }) => src).filter((src) => src !== '');
const times = (): Record<string, number> => ({
  camera: Math.round(element('camera').currentTime),
  microphone: Math.round(element('microphone').currentTime),
});
const withKey = (key: number): RecordingDetails => ({
  ...recording,
  tracks: recording.tracks.map((one) => ({ ...one, url: one.url.replace('key=1', `key=${String(key)}`) })),
});

function clickPlay(): void {
  isClick = true;
  playback.play();
  isClick = false;
}

function pass(seconds: number): void {
  for (let tick = 0; tick < seconds * 5; tick++) {
    for (const one of pool) if (!one.paused && one.readyState >= 3) one.currentTime += 0.2 * one.playbackRate;
    vi.advanceTimersByTime(200);
  }
}

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('document', page);
  [renewals, isOffline, isClick, loadsUpTo, page.hidden] = [0, false, false, 4, false];
  playback = new Playback(recording, () => {
    renewals += 1;
    return isOffline ? Promise.reject(new Error('offline')) : Promise.resolve(withKey(renewals + 1));
  });
  pool = ELEMENTS.map(() => new FakeElement());
  pool.forEach((one, index) => playback.follow(index)(one as unknown as HTMLMediaElement));
  const stop = playback.start();
  return () => {
    stop();
    vi.unstubAllGlobals();
    vi.useRealTimers();
  };
});

it('waits for a whiteboard, and goes on without one that does not load', async () => {
  const responses = [new Response('', { status: 503 }), new Response('{"at_ms":0,"type":"clear"}\n')];
  const fetched = vi.fn(() => Promise.resolve(responses.shift()));
  vi.stubGlobal('fetch', fetched);
  const whiteboards = [{ name: 'board', size: 1, active: [span(0, 20)], url: 'https://node/files/board?key=1' }];
  playback.replace({ ...recording, whiteboards } as unknown as RecordingDetails);
  playback.seek(5000);
  expect([playback.picture?.name, playback.isWaiting]).toEqual(['board', true]);
  await waitFor(() => expect([playback.picture?.name, playback.failed]).toEqual(['camera', ['board']]));
  playback.retry();
  await waitFor(() => expect([playback.picture?.name, playback.isWaiting]).toEqual(['board', false]));
  playback.seek(1000);
  pass(1);
  expect([playback.isWaiting, fetched.mock.calls]).toEqual([false, Array(2).fill(['/files/board?key=1'])]);
});

it('plays all files together, and leaves out pauses', () => {
  pass(1);
  expect([playback.position, playback.isWaiting]).toEqual([0, false]);
  clickPlay();
  pass(10);
  expect([Math.round(playback.position / 1000), times()]).toEqual([10, { camera: 8, microphone: 10 }]);
  expect([element('camera').muted, element('microphone').muted], 'a camera has no sound').toEqual([true, false]);
  pass(12);
  expect(Math.round(playback.position / 1000)).toBe(32);
  expect(times()).toEqual({ camera: 30, microphone: 32 });
  pass(40);
  expect([playback.position, playback.isPlaying, element('microphone').paused]).toEqual([60_000, false, true]);
});

it('pauses all elements while a needed file is loading', () => {
  clickPlay();
  pass(5);
  Object.assign(element('microphone'), { readyState: 2 });
  pass(3);
  expect([playback.isWaiting, Math.round(playback.position / 1000), element('camera').paused]).toEqual([true, 5, true]);
  Object.assign(element('microphone'), { readyState: 4 });
  pass(3);
  expect([playback.isWaiting, Math.round(playback.position / 1000), element('camera').paused]).toEqual([
    false,
    8,
    false,
  ]);
  Object.assign(element('camera'), { readyState: 0 });
  pass(20);
  expect([playback.failed, playback.isWaiting], 'not for ever').toEqual([['camera'], false]);
});

it('corrects a small drift between elements', () => {
  clickPlay();
  pass(5);
  Object.assign(element('camera'), { currentTime: 3.4 });
  vi.advanceTimersByTime(200);
  expect(element('camera').playbackRate).toBeLessThan(1);
  pass(20);
  playback.seek(45_000);
  expect(times()).toEqual({ camera: 43, microphone: 45 });
});

it('plays where nothing loads before `play()`, however long after the page was opened', () => {
  for (const one of pool) one.readyState = 1;
  pass(60);
  expect(playback.failed).toEqual([]);
  clickPlay();
  pass(1);
  expect([playback.position, element('microphone').paused]).toEqual([0, false]);
  for (const one of pool) one.readyState = 4;
  pass(5);
  expect(Math.round(playback.position / 1000)).toBe(5);
});

it('needs no further click for the next speaker', async () => {
  const bob = { ...track('microphone', 10), name: 'bob', participant_id: 'bob', url: 'https://node/files/bob?key=1' };
  playback.replace({ ...recording, tracks: [...recording.tracks, bob] });
  clickPlay();
  pass(12);
  await vi.advanceTimersByTimeAsync(0);
  expect([playback.isPlaying, element('bob').paused]).toEqual([true, false]);
});

it('plays the sound in a background tab, and gives up nothing there', () => {
  clickPlay();
  pass(3);
  page.hidden = true;
  element('camera').readyState = 0;
  pass(5);
  expect(Math.round(playback.position / 1000)).toBe(8);
  element('microphone').readyState = 0;
  pass(60);
  expect(playback.failed).toEqual([]);
  page.hidden = false;
  for (const one of pool) one.readyState = 4;
  pass(2);
  expect(times()).toEqual({ camera: 8, microphone: 10 });
});

it('gets new links when the old ones have expired', async () => {
  await playback.fail(0);
  expect([renewals, playback.failed]).toEqual([1, ['camera']]);
  playback.retry();
  pass(300);
  await playback.fail(0);
  expect(links()).toEqual(['/files/camera?key=3', '/files/microphone?key=1']);
  expect([renewals, playback.failed]).toEqual([2, []]);
  await playback.fail(ELEMENTS.indexOf('audio'));
  expect([links(), playback.failed], 'each link has its own age').toEqual([
    ['/files/camera?key=3', '/files/microphone?key=4'],
    [],
  ]);
});

it('waits for a server that has no room for the download, and then plays', async () => {
  let isFull = true;
  const refusal = (): Response =>
    Response.json({ code: 'NODE_FULL' }, { status: 503, headers: { 'retry-after': '5' } });
  vi.stubGlobal('fetch', () => Promise.resolve(isFull ? refusal() : new Response('')));
  const index = ELEMENTS.indexOf('audio');
  [element('microphone').readyState, loadsUpTo] = [0, 0];
  clickPlay();
  for (let attempt = 0; attempt < 5; attempt++) {
    const before = playback.loaded[index];
    void playback.fail(index);
    while (playback.loaded[index] === before) await vi.advanceTimersByTimeAsync(500);
    expect([playback.isRefused, playback.failed]).toEqual([true, []]);
  }
  [isFull, loadsUpTo] = [false, 4];
  await playback.fail(index);
  pass(3);
  expect([playback.isRefused, playback.failed, Math.round(playback.position / 1000)]).toEqual([false, [], 3]);
  await playback.fail(index);
  expect(playback.failed, 'the fault is not that of the server').toEqual(['microphone']);
});

it('replaces an old link when its file has to load more, although the page has got newer ones all the time', () => {
  for (let minute = 1; minute <= 6; minute++) {
    pass(60);
    playback.replace(withKey(minute + 1));
  }
  expect(links()).toEqual(['/files/camera?key=1', '/files/microphone?key=1']);
  playback.seek(45_000);
  pass(1);
  expect([links(), times()]).toEqual([
    ['/files/camera?key=7', '/files/microphone?key=7'],
    { camera: 43, microphone: 45 },
  ]);
});

it('asks for links only now and then while that fails', async () => {
  pass(300);
  isOffline = true;
  element('microphone').readyState = 1;
  await vi.advanceTimersByTimeAsync(12_000);
  expect([renewals, playback.failed]).toEqual([3, []]);
  isOffline = false;
  await vi.advanceTimersByTimeAsync(6000);
  expect(element('microphone').src).toBe('/files/microphone?key=5');
});

it('goes on in the new files when missing parts have come back', () => {
  clickPlay();
  pass(5);
  const tracks = recording.tracks.map((one) =>
    one.source === 'camera'
      ? { ...one, ...span(0, 60), active: [span(0, 20), span(30, 60)], url: one.url.replace('key=1', 'key=2') }
      : one,
  );
  playback.replace({ ...recording, tracks });
  expect(links()).toEqual(['/files/camera?key=2', '/files/microphone?key=1']);
  pass(5);
  expect([Math.round(playback.position / 1000), times()]).toEqual([10, { camera: 10, microphone: 10 }]);
});
