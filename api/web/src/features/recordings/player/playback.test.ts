import type { RecordingDetails, RecordingPlayback } from '@plenary/client';
import { beforeEach, expect, it, vi } from 'vitest';

import { COMPOSED, LAYOUT, RECORDING, span } from '../../../testing/recordings';
import { ELEMENTS } from './element-pool.svelte';
import { Playback } from './playback.svelte';

const STEP_MS = 10;
/** `MediaError.code`. */
const [NETWORK, DECODE] = [{ code: 2 }, { code: 3 }];

class FakeElement {
  time = 0;
  readyState = 4;
  paused = true;
  error = null;
  playbackRate = 1;
  muted = false;
  duration = 50;
  src = '';
  /** How long seeks take, and how much is left of the current one. */
  seekMs = 0;
  seeksForMs = 0;
  /** `play()` was called during a click. */
  isUnlocked = false;

  get currentTime(): number {
    return this.time;
  }
  set currentTime(time: number) {
    [this.time, this.seeksForMs] = [time, this.seekMs];
  }
  get seeking(): boolean {
    return this.seeksForMs > 0;
  }
  get ended(): boolean {
    return this.time >= this.duration;
  }
  play = (): Promise<void> => {
    this.isUnlocked ||= isClick;
    if (!this.isUnlocked) return Promise.reject(new DOMException('no click', 'NotAllowedError'));
    this.paused = false;
    return Promise.resolve();
  };
  pause = (): void => void (this.paused = true);
  load = (): void => void Object.assign(this, { time: 0, paused: true, readyState: loadsUpTo });
  removeAttribute = (): void => void (this.src = '');

  step(): void {
    if (this.seeking) this.seeksForMs -= STEP_MS;
    else if (!this.paused && this.readyState >= 3)
      this.time = Math.min(this.duration, this.time + (STEP_MS / 1000) * this.playbackRate);
    this.paused ||= this.ended;
  }
}

let renewals: number;
let isOffline: boolean;
let isClick: boolean;
/** The `readyState` of an element with a new file. */
let loadsUpTo: number;
/** What the server has, and how it answers requests for files. */
let served: { recording: RecordingDetails; layout: RecordingPlayback };
let respond: (url: string) => Response;
let playback: Playback;
let pool: FakeElement[];
const page = { hidden: false, createElement: () => ({ canPlayType: () => 'probably' }) };

const indexOf = (name: string): number => pool.findIndex(({ src }) => src.includes(`/${name}`));
const element = (name: string): FakeElement => pool[indexOf(name)] ?? (undefined as never);
const links = (): string[] => pool.map(({ src }) => src).filter((src) => src !== '');
const second = (): number => Math.round(playback.position / 1000);
const shown = (): string[] => playback.shown.map(({ name }) => name);
const refusal = (): Response => new Response('', { status: 503, headers: { 'retry-after': '5' } });

/** How far the clips that should be seen are from the sound, in milliseconds. */
function drift(): number {
  const time = element('sound').time * 1000;
  const at = time < 20_000 ? time : time + 10_000;
  const clips = LAYOUT.clips.filter(({ start_ms, end_ms }) => start_ms <= at && at < end_ms);
  return Math.max(0, ...clips.map(({ name, start_ms }) => Math.abs(start_ms + element(name).time * 1000 - at)));
}

function serve(layout: Partial<RecordingPlayback> = {}, recording: Partial<RecordingDetails> = {}): void {
  served = { recording: { ...served.recording, ...recording }, layout: { ...served.layout, ...layout } };
  playback.links.replace({ ...served, isUncut: false });
}

function clickPlay(): void {
  isClick = true;
  playback.play();
  isClick = false;
}

/** Returns the largest drift meanwhile, if `measures`. */
function pass(seconds: number, measures = false): number {
  let largest = 0;
  for (let ms = 0; ms < seconds * 1000; ms += STEP_MS) {
    for (const one of pool) one.step();
    vi.advanceTimersByTime(STEP_MS);
    if (measures) largest = Math.max(largest, drift());
  }
  return largest;
}

const ageLinks = (): void => void vi.setSystemTime(Date.now() + 300_000);

beforeEach(() => {
  vi.useFakeTimers();
  vi.stubGlobal('document', page);
  vi.stubGlobal('fetch', (url: string) => Promise.resolve(respond(url)));
  [renewals, isOffline, isClick, loadsUpTo, page.hidden] = [0, false, false, 4, false];
  [served, respond] = [{ recording: RECORDING, layout: LAYOUT }, () => new Response('', { status: 404 })];
  playback = new Playback({ ...served, isUncut: false }, async () => {
    renewals += 1;
    if (isOffline) throw new Error('offline');
    await Promise.resolve();
    serve({ file_url: `/files/{name}?key=${String(renewals + 1)}` });
  });
  pool = ELEMENTS.map(() => new FakeElement());
  pool.forEach((one, index) => playback.attach(index)(one as unknown as HTMLMediaElement));
  const stop = playback.start();
  return () => {
    stop();
    vi.unstubAllGlobals();
    vi.useRealTimers();
  };
});

it.each([1, 2])(
  'keeps every picture with the sound at speed %d, leaves out pauses, and needs only one click',
  (speed) => {
    pass(1);
    expect([playback.position, playback.isWaiting]).toEqual([0, false]);
    playback.speed = speed;
    clickPlay();
    expect(pass(35 / speed, true)).toBeLessThanOrEqual(30);
    expect([second(), shown(), element('screen').muted, element('sound').muted]).toEqual([
      45,
      ['bob-2', 'screen'],
      true,
      false,
    ]);
    pass(20);
    expect([playback.position, playback.isPlaying, shown()]).toEqual([60_000, false, ['bob-2']]);
    clickPlay();
    pass(1);
    expect(second(), 'it starts again').toBe(speed);
  },
);

it('stops the pictures while the sound is loading', () => {
  clickPlay();
  pass(5);
  element('sound').readyState = 2;
  pass(3);
  expect([playback.isWaiting, second(), element('ada').paused]).toEqual([true, 5, true]);
  element('sound').readyState = 4;
  expect(pass(3, true)).toBeLessThanOrEqual(30);
  expect([playback.isWaiting, second()]).toEqual([false, 8]);
});

it('waits only briefly for a slow picture, which then catches up', () => {
  for (const one of pool.slice(0, -1)) one.seekMs = 2000;
  clickPlay();
  playback.seek(32_000);
  pass(1);
  expect([playback.isWaiting, playback.position]).toEqual([true, 32_000]);
  pass(20.5);
  expect(second()).toBe(52);
  expect(pass(1, true)).toBeLessThanOrEqual(30);
});

it.each([-0.25, -0.06, 0.06, 0.25, 3])('corrects a drift of %d seconds within a second', (seconds) => {
  clickPlay();
  pass(5);
  element('ada').time += seconds;
  pass(1);
  expect(pass(2, true)).toBeLessThanOrEqual(15);
});

it('holds the last frame of a file that ends early', () => {
  clickPlay();
  playback.seek(42_000);
  element('screen').duration = 3;
  pass(6);
  expect([second(), element('screen').time, shown()]).toEqual([48, 3, ['bob-2', 'screen']]);
});

it('plays where nothing loads before `play()`, however long after the page was opened', () => {
  for (const one of pool) one.readyState = 1;
  pass(60);
  clickPlay();
  pass(1);
  expect([playback.position, element('sound').paused, element('ada').paused]).toEqual([0, false, false]);
  for (const one of pool) one.readyState = 4;
  pass(5);
  expect([second(), playback.failed]).toEqual([5, []]);
});

it('follows when the system refuses, stops or starts the sound', () => {
  playback.play();
  pass(1);
  expect(playback.isPlaying).toBe(false);
  clickPlay();
  pass(3);
  element('sound').pause();
  pass(1);
  expect([playback.isPlaying, element('ada').paused]).toEqual([false, true]);
  void element('sound').play();
  pass(2);
  expect([playback.isPlaying, second()]).toEqual([true, 5]);
});

it('follows when the system seeks back', () => {
  clickPlay();
  pass(15);
  element('sound').currentTime = 4;
  pass(1);
  expect([second(), shown()]).toEqual([5, ['ada']]);
});

it('goes on after a node is lost, and again much later', async () => {
  clickPlay();
  for (let loss = 0; loss < 2; loss++) {
    const statuses = [502, 503, 200];
    respond = () => new Response('', { status: statuses.shift() ?? 404 });
    const recovered = playback.fail(indexOf('sound'), NETWORK);
    await vi.advanceTimersByTimeAsync(6000);
    await recovered;
    pass(22);
    expect([playback.failed, playback.isPlaying]).toEqual([[], true]);
  }
});

it('goes on muted in a Firefox without a sound device', async () => {
  clickPlay();
  pass(3);
  await playback.fail(indexOf('sound'), { ...DECODE, message: 'OnMediaSinkAudioError' });
  pass(2);
  expect([element('sound').muted, playback.lacksCodec, second()]).toEqual([true, false, 5]);
});

it('plays the sound in a background tab', () => {
  clickPlay();
  pass(3);
  page.hidden = true;
  pass(4);
  expect([second(), element('ada').paused, indexOf('bob-1')]).toEqual([7, true, -1]);
  page.hidden = false;
  pass(1);
  expect(pass(1, true)).toBeLessThanOrEqual(30);
});

it('shows a chosen track with the mixed sound, also after a pause', () => {
  playback.choose('bob-track');
  clickPlay();
  pass(23);
  expect([second(), shown(), Math.round(element('bob-track').time)]).toEqual([33, ['bob-track'], 28]);
});

it('gets new links when the old ones have expired', async () => {
  await playback.fail(indexOf('ada'));
  expect([renewals, playback.failed]).toEqual([1, ['v1 ada']]);
  playback.retry();
  ageLinks();
  await playback.fail(indexOf('ada'));
  expect([links(), playback.failed]).toEqual([['/files/ada?key=3', '/files/sound?key=1'], []]);
  await playback.fail(indexOf('sound'));
  expect([links(), renewals], 'each link has its own age').toEqual([['/files/ada?key=3', '/files/sound?key=3'], 2]);
});

it('replaces an old link only when its file has to load more', async () => {
  clickPlay();
  ageLinks();
  pass(3);
  await vi.advanceTimersByTimeAsync(0);
  expect([renewals, element('sound').src]).toEqual([1, '/files/sound?key=1']);
  element('sound').readyState = 2;
  pass(2);
  expect([second(), element('sound').src]).toEqual([5, '/files/sound?key=2']);
});

it('asks for links only now and then while that fails', async () => {
  ageLinks();
  isOffline = true;
  element('sound').readyState = 1;
  await vi.advanceTimersByTimeAsync(12_000);
  expect([renewals, playback.failed]).toEqual([3, []]);
  isOffline = false;
  await vi.advanceTimersByTimeAsync(6000);
  expect(element('sound').src).toBe('/files/sound?key=5');
});

it('waits for a server that has no room for the download, and then plays', async () => {
  const index = indexOf('sound');
  [element('sound').readyState, loadsUpTo, respond] = [0, 0, refusal];
  clickPlay();
  for (let attempt = 0; attempt < 5; attempt++) {
    const before = playback.loaded[index];
    void playback.fail(index);
    while (playback.loaded[index] === before) await vi.advanceTimersByTimeAsync(500);
    expect([playback.isRefused, playback.failed]).toEqual([true, []]);
  }
  [respond, loadsUpTo] = [() => new Response(''), 4];
  await playback.fail(index);
  pass(3);
  expect([playback.isRefused, playback.failed, second()]).toEqual([false, [], 3]);
  await playback.fail(index, NETWORK);
  expect([playback.failed, playback.isPlaying], 'the fault is not that of the server').toEqual([['v1 sound'], false]);
  clickPlay();
  pass(2);
  expect([playback.failed, second()]).toEqual([[], 5]);
});

it('goes on in the files of a new version', async () => {
  clickPlay();
  pass(12);
  served.layout = { ...LAYOUT, version: 'v2', sound: { name: 'sound', active: [span(0, 5), span(15, 20)] }, clips: [] };
  await playback.fail(indexOf('bob-1'));
  pass(1);
  expect([links(), playback.failed, second()]).toEqual([['/files/sound?key=2'], [], 16]);
});

it('switches to the composite after a decoding error, as soon as there is one', async () => {
  respond = () => new Response('');
  clickPlay();
  pass(3);
  for (let attempt = 0; attempt < 2; attempt++) await playback.fail(indexOf('ada'), DECODE);
  pass(1);
  expect([playback.lacksCodec, playback.failed, shown(), second()]).toEqual([true, [], [], 4]);
  serve({}, COMPOSED);
  pass(2);
  expect([links(), element('recording.mp4').muted, second()]).toEqual([['/files/recording.mp4'], false, 6]);
});

it('plays the composite of an older recording, unless it fails or a track is chosen', async () => {
  serve({ prefers_composite: true }, COMPOSED);
  playback.seek(6000);
  expect(shown()).toEqual(['recording.mp4']);
  playback.choose('bob-track');
  expect([shown(), playback.clock?.name]).toEqual([['bob-track'], 'sound']);
  playback.choose(undefined);
  await playback.fail(indexOf('recording.mp4'));
  pass(1);
  expect(shown()).toEqual(['ada']);
});

it('loads a slide and the next one once, waits for a busy server, and plays without their drawings', async () => {
  const requested: string[] = [];
  respond = (url) => {
    if (requested.push(url.replaceAll(/^.*\/|\?.*$/gu, '')) === 1) return refusal();
    return new Response('', { status: url.includes('board') ? 404 : 200 });
  };
  const slides = [0, 1, 2].flatMap((page) =>
    LAYOUT.slides
      .slice(0, 1)
      .map((one) => ({ ...one, ...span(page * 3, page * 3 + 3), picture: `page-${String(page)}` })),
  );
  serve({ slides, whiteboards: [{ name: 'board' }, { name: null }] });
  while (playback.slides.of('page-0') === undefined) await vi.advanceTimersByTimeAsync(500);
  expect([requested, playback.failed, playback.isWaiting]).toEqual([
    ['page-0', 'page-1', 'board', 'page-0'],
    ['v1 board'],
    false,
  ]);
  respond = () => new Response('{"at_ms":0,"type":"clear"}\n');
  playback.retry();
  while (playback.timelines.of('board') === undefined) await vi.advanceTimersByTimeAsync(500);
  expect([playback.timelines.of('board')?.length, playback.failed]).toEqual([1, []]);
});
