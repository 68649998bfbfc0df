// The worker that encrypts and decrypts frames. A receiver can have only one transform, so this worker also runs the
// frame gates of an encrypted call.
import type { FrameGate, SourceChange, WorkerStatus } from '../../media/gate';
import { createGate, ignoreClosed, metadataOf, requestKeyFrame, type Transformer } from '../../media/transformer';
import { Decryptor } from './decryptor';
import { Encryptor } from './encryptor';
import { CODECS } from './frame-layout';
import { Keyring } from './keyring';
import type { TransformOptions, WorkerCommand } from './worker-messages';

/** Audio frames have all the members that are used for them here. */
type Frame = RTCEncodedVideoFrame;

interface WorkerScope {
  onrtctransform: ((event: { transformer: Transformer<TransformOptions> }) => void) | null;
  onmessage: ((event: MessageEvent<WorkerCommand>) => void) | null;
  postMessage(message: SourceChange | WorkerStatus): void;
}

const scope = self as unknown as WorkerScope;
const encryptor = new Encryptor();
const keyring = new Keyring();
const slots = new Map<number, { decryptor: Decryptor<Frame>; gate: FrameGate<Frame> | undefined }>();

scope.onrtctransform = ({ transformer }) => {
  (transformer.options.direction === 'send' ? encrypt(transformer) : decrypt(transformer)).catch(fail);
};
scope.onmessage = ({ data }) => handle(data, performance.now());
scope.postMessage({ type: 'ready' });

function handle(command: WorkerCommand, now: number): void {
  switch (command.type) {
    case 'prepare-key':
      return encryptor.prepare(command.id, command.baseKey, now + command.withinMs);
    case 'switch-key':
      return encryptor.switchKey();
    case 'add-key':
      keyring.add(command.id, command.baseKey, now);
      for (const { decryptor } of slots.values()) decryptor.release(now).catch(fail);
      return;
    case 'forget-keys':
      return keyring.forget(command.csrc);
    case 'admit':
      return slots.get(command.slot)?.gate?.admit(command.csrc);
  }
}

async function encrypt({ options: { kind }, readable, writable }: Transformer<TransformOptions>): Promise<void> {
  const writer = writable.getWriter();
  await forEachFrame(readable, async (frame) => {
    // During silence, the audio encoder delivers empty frames. The browser needs them, but doesn't send them.
    if (frame.data.byteLength > 0) {
      // A node's answer could select a codec that we didn't offer, whose first bytes would be content.
      const { mimeType = CODECS[kind] } = (frame as Partial<Frame>).getMetadata?.() ?? {};
      if (mimeType.toLowerCase() !== CODECS[kind]) return;
      const encrypted = await encryptor.encrypt(kind, new Uint8Array(frame.data), performance.now());
      if (encrypted === undefined) return;
      frame.data = encrypted.buffer;
    }
    writer.write(frame).catch(ignoreClosed);
  });
}

async function decrypt(transformer: Transformer<TransformOptions>): Promise<void> {
  const { slot, kind } = transformer.options;
  const writer = transformer.writable.getWriter();
  const gate = kind === 'video' ? createGate(transformer, writer, (change) => scope.postMessage(change)) : undefined;
  const decryptor = new Decryptor<Frame>(kind, keyring, {
    forward: (frame, plaintext, owner) => {
      frame.data = plaintext.buffer;
      if (gate === undefined) writer.write(frame).catch(ignoreClosed);
      else gate.receive({ ...metadataOf(frame), csrc: owner, key: frame.type === 'key', frame });
    },
    requestKeyFrame: () => requestKeyFrame(transformer),
  });
  slots.set(slot, { decryptor, gate });
  await forEachFrame(transformer.readable, (frame) =>
    decryptor.receive(frame, new Uint8Array(frame.data), metadataOf(frame).csrc, performance.now()),
  );
  slots.delete(slot);
}

/** Handles one frame at a time, which keeps their order. Resolves when the connection is closed. */
async function forEachFrame(frames: ReadableStream<Frame>, handle: (frame: Frame) => Promise<void>): Promise<void> {
  const reader = frames.getReader();
  for (;;) {
    const { value: frame } = await reader.read();
    if (frame === undefined) return;
    await handle(frame);
  }
}

function fail(): void {
  scope.postMessage({ type: 'failed' });
}
