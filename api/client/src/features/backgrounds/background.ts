// Blurs or replaces the background of a camera. The page only passes frames to a worker and back.
//
// The effect's track gets no frame but the worker's results, so it can't show the room while the effect loads or fails.
import { PlenaryError } from '../../errors';
import { Emitter } from '../../events';
import { openDevices } from '../../media/devices';
import { EffectWorker } from './effect-worker';
import { openPipe, type FramePipe } from './frame-pipe';
import { Governor, type EffectQuality } from './governor';
import { readBackgroundImage } from './image';
import type { Blur } from './messages';

/** An image is a file or a URL. It is cropped to fill the frame. */
export type Background = { blur: Blur } | { image: Blob | string };

export interface BackgroundStatus {
  /** `reduced`: the effect has lowered its quality. `overloaded`: the lowest quality is still too much for the device. */
  state: 'running' | 'reduced' | 'overloaded' | 'failed' | 'stopped';
  /** The mean time that the effect has needed for a frame in the last two seconds. */
  frameMs: number;
  quality: EffectQuality;
  /** Why the effect has failed. */
  error?: PlenaryError;
}

export interface BackgroundEvents {
  /** Emitted every two seconds, and when the effect fails or stops. */
  status: BackgroundStatus;
}

/** After this time, a download counts as stalled. It is enough for the effect's 3 MB at 200 kbit/s. */
const LOAD_TIMEOUT_MS = 120_000;

/** Whether this browser can run background effects. */
export function canChangeBackground(): boolean {
  return ['Worker', 'WebAssembly', 'OffscreenCanvas'].every((name) => name in globalThis);
}

/**
 * Starts an effect on a camera track, or on the default camera. Resolves once the effect's track has its first frame.
 * Throws a `PlenaryError`, or the browser's error if the default camera fails to open. `signal` cancels the download.
 */
export async function startBackground(
  background: Background,
  camera?: MediaStreamTrack,
  { signal }: { signal?: AbortSignal } = {},
): Promise<BackgroundEffect> {
  if (!canChangeBackground())
    throw new PlenaryError('BACKGROUND_UNSUPPORTED', 'backgrounds need WebAssembly and OffscreenCanvas');
  signal?.throwIfAborted();
  const worker = new EffectWorker();
  let opened: MediaStreamTrack | undefined;
  try {
    const [prepared] = await inTime(Promise.all([prepare(background), worker.load().catch(notLoaded)]), signal);
    await worker.setBackground(prepared);
    if (camera === undefined) [opened] = (await openDevices({ camera: '' })).getVideoTracks();
    const pipe = openPipe((camera ?? opened) as MediaStreamTrack, (ms) => worker.wait(ms));
    const effect = new BackgroundEffect(worker, pipe, opened);
    const { state, error } = await new Promise<BackgroundStatus>((resolve) => effect.on('status', resolve));
    if (state !== 'running') throw error ?? new PlenaryError('BACKGROUND_FAILED', 'the camera has ended');
    return effect;
  } catch (error) {
    worker.close();
    opened?.stop();
    throw error;
  }
}

function inTime<T>(loading: Promise<T>, signal: AbortSignal | undefined): Promise<T> {
  let timer: ReturnType<typeof setTimeout> | undefined;
  const late = new Promise<never>((_, reject) => {
    timer = setTimeout(() => reject(new Error('the download took too long')), LOAD_TIMEOUT_MS);
  });
  const aborted = new Promise<never>((_, reject) => {
    signal?.addEventListener('abort', () => reject(signal.reason as Error));
  });
  return Promise.race([loading, late.catch(notLoaded), aborted]).finally(() => clearTimeout(timer));
}

function notLoaded({ message }: Error): never {
  const fix = 'check the connection, and that the content security policy allows workers and WebAssembly';
  throw new PlenaryError('BACKGROUND_NOT_LOADED', `the background effect could not be loaded (${message}): ${fix}`);
}

async function prepare(background: Background): Promise<Blur | ImageBitmap> {
  return 'blur' in background ? background.blur : createImageBitmap(await readBackgroundImage(background.image));
}

export class BackgroundEffect extends Emitter<BackgroundEvents> {
  /** The track to show and publish. It ends with the camera, and when the effect fails. */
  readonly track: MediaStreamTrack;
  readonly #worker: EffectWorker;
  readonly #pipe: FramePipe;
  /** The camera, if the library has opened it and must therefore close it. */
  readonly #opened: MediaStreamTrack | undefined;
  readonly #governor = new Governor();
  #end: Pick<BackgroundStatus, 'state' | 'error'> | undefined;
  #latest: Background | undefined;

  /** Applications call `startBackground` instead. */
  constructor(worker: EffectWorker, pipe: FramePipe, opened?: MediaStreamTrack) {
    super();
    this.#worker = worker;
    this.#pipe = pipe;
    this.#opened = opened;
    this.track = pipe.track;
    this.#run().then(
      () => this.#finish({ state: 'stopped' }),
      ({ message }: Error) => {
        const error = new PlenaryError('BACKGROUND_FAILED', `the background effect has failed: ${message}`);
        this.#finish({ state: 'failed', error });
      },
    );
  }

  get status(): BackgroundStatus {
    const { frameMs, quality, isOverloaded, isReduced } = this.#governor;
    const state = isReduced ? 'reduced' : 'running';
    return { state: isOverloaded ? 'overloaded' : state, frameMs, quality, ...this.#end };
  }

  /** Changes the background. The previous one stays until the new one is ready, and also if this throws. */
  async set(background: Background): Promise<void> {
    this.#latest = background;
    const prepared = await prepare(background);
    if (this.#latest === background && this.#end === undefined) await this.#worker.setBackground(prepared);
  }

  /** Ends the effect and its track. A camera that the application has passed in stays open. */
  stop(): void {
    this.track.stop();
    this.#finish({ state: 'stopped' });
  }

  async #run(): Promise<void> {
    const governor = this.#governor;
    let count = 0;
    for (let frame = await this.#pipe.read(); frame !== undefined; frame = await this.#pipe.read()) {
      const start = performance.now();
      if (this.track.readyState === 'ended') return frame.close();
      if (!governor.admits(start)) {
        frame.close();
        continue;
      }
      const { size, framesPerMask } = governor.quality;
      await this.#pipe.write(await this.#worker.compose(frame, size, count++ % framesPerMask !== 0));
      if (governor.record(start, performance.now())) this.emit('status', this.status);
    }
  }

  #finish(end: Pick<BackgroundStatus, 'state' | 'error'>): void {
    if (this.#end !== undefined) return;
    const wasLive = this.track.readyState === 'live';
    // A frame can't be written to a track that the application has stopped, which is no failure.
    this.#end = wasLive ? end : { state: 'stopped' };
    this.track.stop();
    this.#pipe.close();
    this.#worker.close();
    this.#opened?.stop();
    // `stop` fires no event, but a meeting needs one to unpublish the track. Firefox does not deliver this one.
    if (wasLive) this.track.dispatchEvent(new Event('ended'));
    this.emit('status', this.status);
  }
}
