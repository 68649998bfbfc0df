// Starts the worker of a background effect, and turns its messages into promises.
import runtime from '@litertjs/core/wasm/litert_wasm_compat_internal.wasm?url';
import square from '@mediapipe/selfie_segmentation/selfie_segmentation.tflite?url';
import landscape from '@mediapipe/selfie_segmentation/selfie_segmentation_landscape.tflite?url';

import { scriptOfPage } from '../../media/worker-script';
import workerUrl from './background.worker.ts?worker&url';
import type { Blur, Frame, WorkerReply, WorkerRequest } from './messages';

export class EffectWorker {
  readonly #worker = new Worker(scriptOfPage(workerUrl), { type: 'module' });
  /** The requests that await their replies, oldest first. */
  readonly #waiting: ((reply: WorkerReply) => void)[] = [];
  #closedBecause: string | undefined;

  constructor() {
    this.#worker.onmessage = ({ data }: MessageEvent<WorkerReply>) => this.#waiting.shift()?.(data);
    this.#worker.onmessageerror = () => this.close('a frame from the worker was unreadable');
    // A script that fails to load causes an event without a message.
    this.#worker.onerror = ({ message }: Partial<ErrorEvent>) => this.close(message ?? `${workerUrl} did not start`);
  }

  async load(): Promise<void> {
    // The worker gets the URLs from here, because applications' bundlers copy its script without reading it.
    await this.#ask({ type: 'load', files: { runtime, landscape, square } });
  }

  async setBackground(background: Blur | ImageBitmap): Promise<void> {
    await this.#ask({ type: 'background', background }, typeof background === 'string' ? [] : [background]);
  }

  /** Takes over `frame`. */
  async compose(frame: Frame, size: number, reusesMask: boolean): Promise<Frame> {
    const composed = await this.#ask({ type: 'frame', frame, size, reusesMask }, [frame]).finally(() => frame.close());
    if (composed === undefined) throw new Error('the worker returned no frame');
    return composed;
  }

  /** A timer that is also punctual in a hidden tab. */
  async wait(ms: number): Promise<void> {
    await this.#ask({ type: 'wait', ms });
  }

  /** Ends the worker. Pending and later requests fail. */
  close(reason = 'the effect was stopped'): void {
    this.#closedBecause ??= reason;
    this.#worker.terminate();
    for (const settle of this.#waiting.splice(0)) settle({ error: reason });
  }

  async #ask(request: WorkerRequest, transfer: Transferable[] = []): Promise<Frame | undefined> {
    if (this.#closedBecause !== undefined) throw new Error(this.#closedBecause);
    this.#worker.postMessage(request, transfer);
    const { frame, error } = await new Promise<WorkerReply>((resolve) => this.#waiting.push(resolve));
    if (error !== undefined) throw new Error(error);
    return frame;
  }
}
