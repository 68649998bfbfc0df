// Runs the worker's code between fake frame streams.
import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import type { SlotKind } from '../../media/slots';
import { concat, randomBytes, utf8, type Bytes } from './bytes';
import { keyIdOf } from './key-ids';
import type { WorkerCommand } from './worker-messages';

const [ADA, BOB] = [1, 2];
const CONTENT = utf8('confidential');
const CLEAR = {
  audio: concat(Uint8Array.of(0x78), CONTENT),
  video: concat(Uint8Array.of(0x10, 2, 3, 0x9d, 0x01, 0x2a, 64, 1, 180, 0), CONTENT),
};

interface Scope {
  onrtctransform?: (event: object) => void;
  onmessage?: (event: { data: WorkerCommand }) => void;
  postMessage(message: { type: string; slot: number; csrc: number }): void;
}

let scope: Scope;
let lastSlot = 0;
/** The participants whom the gate has announced. The page admits each one immediately. */
let announced: number[];

beforeEach(async () => {
  announced = [];
  scope = {
    postMessage: ({ type, slot, csrc }) => {
      if (type !== 'source-change') return;
      announced.push(csrc);
      scope.onmessage?.({ data: { type: 'admit', slot, csrc } });
    },
  };
  vi.stubGlobal('self', scope);
  vi.resetModules();
  await import('./encryption.worker');
});
afterEach(() => vi.unstubAllGlobals());

/** Encrypts as this participant from now on, and accepts their frames. */
function become(csrc: number): void {
  const key = { id: keyIdOf(csrc, 0), baseKey: randomBytes(16) };
  scope.onmessage?.({ data: { type: 'prepare-key', ...key, withinMs: 0 } });
  scope.onmessage?.({ data: { type: 'add-key', ...key } });
}

/** Passes frames through a new transform, and returns those that come out. */
function transform(direction: 'send' | 'receive', kind: SlotKind, frames: Bytes[], metadata = {}): Promise<Bytes[]> {
  const waiting = frames.map((bytes, timestamp) => ({
    data: bytes.slice().buffer,
    type: 'key',
    timestamp,
    getMetadata: () => metadata,
  }));
  const written: Bytes[] = [];
  const write = ({ data }: { data: ArrayBuffer }): Promise<void> => {
    written.push(new Uint8Array(data));
    return Promise.resolve();
  };
  return new Promise((resolve) => {
    const read = (): Promise<object> => {
      if (waiting.length === 0) resolve(written);
      return Promise.resolve({ value: waiting.shift() });
    };
    const streams = { readable: { getReader: () => ({ read }) }, writable: { getWriter: () => ({ write }) } };
    scope.onrtctransform?.({ transformer: { options: { slot: ++lastSlot, direction, kind }, ...streams } });
  });
}

it.each(['audio', 'video'] as const)('plays no clear %s, with or without a CSRC', async (kind) => {
  become(ADA);
  const encrypted = await transform('send', kind, [CLEAR[kind]]);
  for (const metadata of [{ contributingSources: [ADA] }, {}]) {
    expect(await transform('receive', kind, [CLEAR[kind]], metadata)).toEqual([]);
    expect(await transform('receive', kind, encrypted, metadata)).toEqual([CLEAR[kind]]);
  }
});

it("attributes video without a CSRC to the key's owner", async () => {
  const frames: Bytes[] = [];
  for (const sender of [ADA, BOB]) {
    become(sender);
    frames.push(...(await transform('send', 'video', [CLEAR.video])));
  }
  expect(await transform('receive', 'video', frames)).toHaveLength(2);
  expect(announced).toEqual([ADA, BOB]);
});

it.each([
  ['audio', 'audio/opus', 'audio/PCMU'],
  ['video', 'video/VP8', 'video/H264'],
] as const)('sends no %s if the answer has selected another codec', async (kind, offered, other) => {
  become(ADA);
  expect(await transform('send', kind, [CLEAR[kind]], { mimeType: offered })).toHaveLength(1);
  expect(await transform('send', kind, [CLEAR[kind]], { mimeType: other })).toEqual([]);
});

it('still encrypts another codec after its first bytes, if the browser does not name the codec', async () => {
  become(ADA);
  const sent = await transform('send', 'audio', [CONTENT]);
  expect(sent.map((frame) => new TextDecoder().decode(frame).includes('fidential'))).toEqual([false]);
});
