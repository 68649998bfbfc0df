// What the workers with encoded transforms have in common (W3C WebRTC Encoded Transform).
import { FrameGate, type GateOptions, type SourceChange } from './gate';

/** The part of `RTCRtpScriptTransformer` that is used here; TypeScript's DOM types lack it. */
export interface Transformer<Options extends GateOptions = GateOptions> {
  readonly options: Options;
  readonly readable: ReadableStream<RTCEncodedVideoFrame>;
  readonly writable: WritableStream<RTCEncodedVideoFrame>;
  sendKeyFrameRequest?(): Promise<unknown>;
}

/** Creates the gate of a video slot, which forwards frames to the decoder through `writer`. */
export function createGate(
  transformer: Transformer,
  writer: WritableStreamDefaultWriter<RTCEncodedVideoFrame>,
  announce: (change: SourceChange) => void,
): FrameGate<RTCEncodedVideoFrame> {
  const { slot } = transformer.options;
  return new FrameGate({
    forward: (frame) => void writer.write(frame).catch(ignoreClosed),
    sourceChange: (csrc, rtpTimestamp) => announce({ type: 'source-change', slot, csrc, rtpTimestamp }),
    overflow: () => requestKeyFrame(transformer),
  });
}

export function requestKeyFrame(transformer: Transformer): void {
  transformer.sendKeyFrameRequest?.().catch(ignoreClosed);
}

/** Safari before 26 exposes no CSRC here, so its frames are forwarded as they arrive. */
export function metadataOf(frame: RTCEncodedVideoFrame): { csrc: number | undefined; rtpTimestamp: number } {
  // Firefox puts the timestamp on the frame itself, and before version 145 exposes no other metadata.
  const { contributingSources, rtpTimestamp = frame.timestamp } =
    (frame as Partial<RTCEncodedVideoFrame>).getMetadata?.() ?? {};
  return { csrc: contributingSources?.[0], rtpTimestamp };
}

/** Ignores the error from a closed connection, whose frames are no longer needed. */
export function ignoreClosed(error: unknown): void {
  if (!(error instanceof Error)) throw error;
}
