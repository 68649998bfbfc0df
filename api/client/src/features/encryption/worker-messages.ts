// What the page and the encryption worker tell each other.
import type { Admission, GateOptions } from '../../media/gate';
import type { SlotKind } from '../../media/slots';
import type { Bytes } from './bytes';

/** Passed to the worker with each transform. */
export interface TransformOptions extends GateOptions {
  direction: 'send' | 'receive';
  kind: SlotKind;
}

export type WorkerCommand =
  | { type: 'prepare-key'; id: number; baseKey: Bytes; withinMs: number }
  | { type: 'switch-key' }
  | { type: 'add-key'; id: number; baseKey: Bytes }
  | { type: 'forget-keys'; csrc: number }
  | ({ type: 'admit' } & Admission);
