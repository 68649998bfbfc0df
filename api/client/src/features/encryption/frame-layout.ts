// An encrypted frame is a clear prefix followed by an SFrame ciphertext, whose metadata is that prefix. The prefix is
// what the nodes parse in order to forward a frame. The format is described in `api/adr/0013-encrypted-frames.md`.
import type { SlotKind } from '../../media/slots';
import type { Bytes } from './bytes';

/** The only codecs whose frames can be split like this. */
export const CODECS: Record<SlotKind, string> = { audio: 'audio/opus', video: 'video/vp8' };

/** The frame tag, the start code, the width and the height (RFC 6386 §9.1). */
const KEYFRAME_PREFIX_BYTES = 10;
const START_CODE = [0x9d, 0x01, 0x2a];
/** With this code in its first byte, an Opus packet has the number of its frames in the second (RFC 6716 §3.2.5). */
const OPUS_COUNTED_FRAMES = 3;

export interface FrameParts {
  prefix: Bytes;
  rest: Bytes;
}

/** Splits a clear or an encrypted frame. Undefined if it can't be a frame of the codec. */
export function splitFrame(kind: SlotKind, frame: Bytes): FrameParts | undefined {
  const [first = 0] = frame;
  let length = kind === 'audio' && (first & 3) === OPUS_COUNTED_FRAMES ? 2 : 1;
  if (kind === 'video' && isKeyFrame(frame)) {
    if (START_CODE.some((byte, index) => frame[3 + index] !== byte)) return undefined;
    length = KEYFRAME_PREFIX_BYTES;
  }
  return frame.length < length ? undefined : { prefix: frame.subarray(0, length), rest: frame.subarray(length) };
}

/** Whether a VP8 frame, or its prefix, is a keyframe. */
export function isKeyFrame([first = 0]: Bytes): boolean {
  return (first & 1) === 0;
}
