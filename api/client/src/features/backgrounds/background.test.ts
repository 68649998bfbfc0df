import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';

import { waitUntil } from '../../testing/wait';
import { startBackground, type BackgroundStatus } from './background';
import type { WorkerReply, WorkerRequest } from './messages';

class FakeFrame {
  isClosed = false;
  readonly displayWidth = 480;
  readonly displayHeight = 270;
  constructor(readonly shows: string) {}
  close(): void {
    this.isClosed = true;
  }
}

/** The browser's objects, of which each test creates one. */
let camera: ReadableStreamDefaultController<FakeFrame>;
let sent: string[];
let failing: WorkerRequest['type'] | undefined;
let isWorkerRunning: boolean;

class FakeWorker {
  onmessage: ((event: { data: WorkerReply }) => void) | undefined;
  #background = '';
  constructor() {
    isWorkerRunning = true;
  }
  postMessage(request: WorkerRequest): void {
    if (request.type === 'background') this.#background = String(request.background);
    const frame = request.type === 'frame' ? (new FakeFrame(this.#background) as unknown as VideoFrame) : undefined;
    queueMicrotask(() => this.onmessage?.({ data: request.type === failing ? { error: 'broken' } : { frame } }));
  }
  terminate(): void {
    isWorkerRunning = false;
  }
}

class FakeProcessor {
  readonly readable = new ReadableStream<FakeFrame>({
    start: (controller) => (camera = controller).enqueue(new FakeFrame('room')),
  });
}

class FakeGenerator extends EventTarget {
  readyState = 'live';
  getSettings = (): MediaTrackSettings => ({});
  readonly writable = new WritableStream<FakeFrame>({ write: ({ shows }) => void sent.push(shows) });
  stop(): void {
    this.readyState = 'ended';
  }
}

const start = (): ReturnType<typeof startBackground> => startBackground({ blur: 'light' }, {} as MediaStreamTrack);

beforeEach(() => {
  [sent, failing] = [[], undefined];
  let now = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => (now += 50));
  vi.stubGlobal('location', new URL('https://meet.example.org/'));
  vi.stubGlobal('Worker', FakeWorker);
  vi.stubGlobal('createImageBitmap', vi.fn());
  vi.stubGlobal('OffscreenCanvas', Object);
  vi.stubGlobal('MediaStreamTrackProcessor', FakeProcessor);
  vi.stubGlobal('MediaStreamTrackGenerator', FakeGenerator);
});
afterEach(() => {
  vi.useRealTimers();
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

describe('a background effect', () => {
  it('sends only composed frames, also across a change and an unreadable image', async () => {
    const effect = await start();
    expect([sent, effect.track.getSettings()]).toEqual([['light'], { width: 480, height: 270 }]);
    await effect.set({ blur: 'strong' });
    await expect(effect.set({ image: 'missing.png' })).rejects.toMatchObject({ code: 'IMAGE_UNREADABLE' });
    camera.enqueue(new FakeFrame('room'));
    await waitUntil(() => sent.length > 1);
    effect.stop();
    expect([sent, effect.status.state, isWorkerRunning]).toEqual([['light', 'strong'], 'stopped', false]);
  });

  it.each([
    ['load', 'BACKGROUND_NOT_LOADED'],
    ['frame', 'BACKGROUND_FAILED'],
  ] as const)('does not start if the worker fails to handle "%s"', async (type, code) => {
    failing = type;
    await expect(start()).rejects.toMatchObject({ code });
    expect([sent, isWorkerRunning]).toEqual([[], false]);
  });

  it('gives up a download that has stalled, but waits for a slow one', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    vi.spyOn(FakeWorker.prototype, 'postMessage').mockReturnValue();
    const failure = start().catch((error: unknown) => error);
    await vi.advanceTimersByTimeAsync(100_000);
    expect(isWorkerRunning).toBe(true);
    await vi.advanceTimersToNextTimerAsync();
    expect([await failure, isWorkerRunning]).toMatchObject([{ code: 'BACKGROUND_NOT_LOADED' }, false]);
  });

  it('ends its worker when the download is cancelled', async () => {
    vi.spyOn(FakeWorker.prototype, 'postMessage').mockReturnValue();
    const controller = new AbortController();
    const started = startBackground({ blur: 'light' }, {} as MediaStreamTrack, { signal: controller.signal });
    controller.abort();
    await expect(started).rejects.toMatchObject({ name: 'AbortError' });
    expect(isWorkerRunning).toBe(false);
  });

  it('reports a later failure, and ends its track instead of sending the camera', async () => {
    const effect = await start();
    const [frame, ended] = [new FakeFrame('room'), vi.fn()];
    effect.track.addEventListener('ended', ended);
    failing = 'frame';
    camera.enqueue(frame);
    const status = await new Promise<BackgroundStatus>((resolve) => effect.on('status', resolve));
    expect(status).toMatchObject({ state: 'failed', error: { code: 'BACKGROUND_FAILED' } });
    expect([sent, effect.track.readyState, frame.isClosed, isWorkerRunning]).toEqual([['light'], 'ended', true, false]);
    expect(ended).toHaveBeenCalledOnce();
  });

  it('stops with its camera', async () => {
    const effect = await start();
    camera.close();
    await new Promise((resolve) => effect.on('status', resolve));
    expect([effect.status.state, effect.track.readyState, isWorkerRunning]).toEqual(['stopped', 'ended', false]);
  });

  it('says if the browser lacks what it needs', async () => {
    vi.unstubAllGlobals();
    await expect(start()).rejects.toMatchObject({ code: 'BACKGROUND_UNSUPPORTED' });
  });
});
