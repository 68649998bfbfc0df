// The worker that runs the frame gates (`gate.ts`), between the network and the decoder (W3C WebRTC Encoded Transform).
import type { Admission, FrameGate, SourceChange, WorkerStatus } from './gate';
import { createGate, metadataOf, type Transformer } from './transformer';

interface WorkerScope {
  onrtctransform: ((event: { transformer: Transformer }) => void) | null;
  onmessage: ((event: MessageEvent<Admission>) => void) | null;
  postMessage(message: SourceChange | WorkerStatus): void;
}

const scope = self as unknown as WorkerScope;
const gates = new Map<number, FrameGate<RTCEncodedVideoFrame>>();

scope.onrtctransform = ({ transformer }) => {
  transform(transformer).catch(() => scope.postMessage({ type: 'failed' }));
};
scope.onmessage = ({ data }) => gates.get(data.slot)?.admit(data.csrc);
scope.postMessage({ type: 'ready' });

/** Resolves when the slot is closed. */
async function transform(transformer: Transformer): Promise<void> {
  const { slot } = transformer.options;
  const reader = transformer.readable.getReader();
  const gate = createGate(transformer, transformer.writable.getWriter(), (change) => scope.postMessage(change));
  gates.set(slot, gate);
  for (;;) {
    const { value: frame } = await reader.read();
    if (frame === undefined) break;
    gate.receive({ ...metadataOf(frame), key: frame.type === 'key', frame });
  }
  gates.delete(slot);
}
