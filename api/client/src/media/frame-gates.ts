// Installs a frame gate (`gate.ts`) on each video slot, as a WebRTC encoded transform in a worker.
//
// A receiver with a broken transform shows nothing, and browsers can't remove a transform. So the worker starts early,
// and connections created before it is ready get no gates. If it fails, connections are recreated without gates.
import type { Admission, GateOptions, SourceChange, WorkerStatus } from './gate';
import workerUrl from './gate.worker.ts?worker&url';
import { scriptOfPage } from './worker-script';

export interface GateListener {
  /** Frames of the participant with this CSRC, from `rtpTimestamp` on, are held back until `admit` is called. */
  sourceChange(csrc: number, rtpTimestamp: number, admit: () => void): void;
  /** Called when the gate has failed, so that the receiver delivers no more frames. */
  failed(): void;
}

/** How long a join waits for the worker if the worker is still starting. */
const READY_TIMEOUT_MS = 2000;

export class FrameGates {
  /** Resolves once we know whether gates are available. */
  readonly settled: Promise<void>;
  #settle: () => void = () => undefined;
  #worker: Worker | undefined;
  #isStarted = false;
  #ready = false;
  #lastSlot = 0;
  readonly #listeners = new Map<number, GateListener>();

  constructor() {
    this.settled = new Promise((resolve) => (this.#settle = resolve));
  }

  /** Whether new receivers get a gate. */
  get isReady(): boolean {
    return this.#worker !== undefined && this.#ready;
  }

  /** Starts the worker, unless it has been started before. */
  start(): void {
    if (this.#isStarted) return;
    this.#isStarted = true;
    // Chromium supports this since version 141, Firefox since 117. Other browsers get no gates.
    if ('RTCRtpScriptTransform' in globalThis) this.#startWorker();
    else this.#settle();
  }

  /** Installs a gate on a receiver that has had no frames yet. Returns a function that removes the listener. */
  install(receiver: RTCRtpReceiver, listener: GateListener): () => void {
    if (this.#worker === undefined || !this.#ready) return () => undefined;
    const slot = ++this.#lastSlot;
    const options: GateOptions = { slot };
    this.#listeners.set(slot, listener);
    receiver.transform = new RTCRtpScriptTransform(this.#worker, options);
    return () => void this.#listeners.delete(slot);
  }

  #startWorker(): void {
    const worker = new Worker(scriptOfPage(workerUrl), { type: 'module' });
    worker.onmessage = ({ data }: MessageEvent<SourceChange | WorkerStatus>) => this.#received(data);
    worker.onerror = () => this.#fail();
    setTimeout(this.#settle, READY_TIMEOUT_MS);
    this.#worker = worker;
  }

  #received(message: SourceChange | WorkerStatus): void {
    if (message.type === 'source-change') {
      const { slot, csrc, rtpTimestamp } = message;
      const admission: Admission = { slot, csrc };
      this.#listeners.get(slot)?.sourceChange(csrc, rtpTimestamp, () => this.#worker?.postMessage(admission));
    } else if (message.type === 'ready') {
      this.#ready = true;
      this.#settle();
    } else {
      this.#fail();
    }
  }

  #fail(): void {
    this.#worker?.terminate();
    this.#worker = undefined;
    this.#settle();
    for (const listener of [...this.#listeners.values()]) listener.failed();
  }
}

/** Shared by all connections of the page. */
export const frameGates = new FrameGates();
