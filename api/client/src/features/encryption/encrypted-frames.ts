// Routes all frames of a call through the encryption worker. Unlike the frame gates, it has no fallback: when the worker
// fails, the call ends.
import type { FrameEncryption } from '../../connection/peer';
import { csrcOf } from '../../media/csrc';
import type { GateListener } from '../../media/frame-gates';
import type { SourceChange, WorkerStatus } from '../../media/gate';
import type { SlotKind } from '../../media/slots';
import { scriptOfPage } from '../../media/worker-script';
import workerUrl from './encryption.worker.ts?worker&url';
import { CODECS } from './frame-layout';
import type { KeyEvents } from './key-exchange';
import { keyIdOf } from './key-ids';
import type { TransformOptions, WorkerCommand } from './worker-messages';

/** Retransmissions repeat encrypted packets, so they need no key. */
const RETRANSMISSIONS = 'video/rtx';

export class EncryptedFrames implements FrameEncryption {
  /** Resolves when the worker runs, and is rejected if it can't start. */
  readonly ready: Promise<void>;
  readonly #worker = new Worker(scriptOfPage(workerUrl), { type: 'module' });
  /** One entry for each transform of an open connection. */
  readonly #transforms = new Map<number, GateListener['sourceChange'] | undefined>();
  #lastSlot = 0;
  #isClosed = false;

  /** `failed` is called if the worker fails after it has started. */
  constructor(failed: () => void) {
    this.ready = new Promise((resolve, reject) => {
      let fail = (): void => reject(new Error('the worker could not be started'));
      this.#worker.onerror = () => fail();
      this.#worker.onmessage = ({ data }: MessageEvent<SourceChange | WorkerStatus>) => {
        if (data.type === 'source-change') return this.#sourceChanged(data);
        if (data.type === 'failed') return fail();
        fail = failed;
        resolve();
      };
    });
  }

  install(transceiver: RTCRtpTransceiver, sourceChange?: GateListener['sourceChange']): () => void {
    const kind = transceiver.receiver.track.kind as SlotKind;
    const sends = transceiver.direction === 'sendonly';
    const options: TransformOptions = { slot: ++this.#lastSlot, kind, direction: sends ? 'send' : 'receive' };
    (sends ? transceiver.sender : transceiver.receiver).transform = new RTCRtpScriptTransform(this.#worker, options);
    const { codecs = [] } = RTCRtpReceiver.getCapabilities(kind) ?? {};
    transceiver.setCodecPreferences(
      codecs.filter(({ mimeType }) => [CODECS[kind], RETRANSMISSIONS].includes(mimeType.toLowerCase())),
    );
    this.#transforms.set(options.slot, sourceChange);
    return () => {
      this.#transforms.delete(options.slot);
      this.#terminateIfUnused();
    };
  }

  /** Passes the keys of a key exchange to the worker. `me` is our participant id. */
  keyEvents(me: string): KeyEvents {
    return {
      prepareKey: (epoch, baseKey, withinMs) =>
        this.#post({ type: 'prepare-key', id: keyIdOf(csrcOf(me), epoch), baseKey, withinMs }),
      switchKey: () => this.#post({ type: 'switch-key' }),
      addKey: (from, epoch, baseKey) => this.#post({ type: 'add-key', id: keyIdOf(csrcOf(from), epoch), baseKey }),
      forgetKeys: (participant) => this.#post({ type: 'forget-keys', csrc: csrcOf(participant) }),
    };
  }

  /** Ends the worker once all connections are closed, so that no sender outlives its transform. */
  close(): void {
    this.#isClosed = true;
    this.#terminateIfUnused();
  }

  #terminateIfUnused(): void {
    if (this.#isClosed && this.#transforms.size === 0) this.#worker.terminate();
  }

  #sourceChanged({ slot, csrc, rtpTimestamp }: SourceChange): void {
    this.#transforms.get(slot)?.(csrc, rtpTimestamp, () => this.#post({ type: 'admit', slot, csrc }));
  }

  #post(command: WorkerCommand): void {
    this.#worker.postMessage(command);
  }
}
