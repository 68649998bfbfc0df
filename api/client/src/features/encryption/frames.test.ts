// That the ciphertexts are standard SFrame is tested against another implementation, in `tests/tests/sframe.rs`.
import { beforeEach, expect, it } from 'vitest';

import { concat, randomBytes, utf8, type Bytes } from './bytes';
import { Decryptor, HOLD_MS } from './decryptor';
import { Encryptor } from './encryptor';
import { keyIdOf } from './key-ids';
import { Keyring, REPLAY_INTERVAL_MS, RETIRE_MS } from './keyring';
import { readHeader } from './sframe';

const [ADA, BOB] = [0xffff_fff1, 2];
const KEYS = [randomBytes(16), randomBytes(16)] as const;
const CONTENT = utf8('a confidential picture');
const KEYFRAME = concat(Uint8Array.of(0x10, 2, 3, 0x9d, 0x01, 0x2a, 64, 1, 180, 0), CONTENT);
const DELTA = concat(Uint8Array.of(0x11), CONTENT);

let encryptor: Encryptor;
let keyring: Keyring;
let decryptor: Decryptor<string>;
let log: string[];

beforeEach(() => {
  [encryptor, keyring, log] = [new Encryptor(), new Keyring(), []];
  encryptor.prepare(keyIdOf(ADA, 0), KEYS[0], 0);
  decryptor = new Decryptor<string>('video', keyring, {
    forward: (name, plaintext) => {
      expect([KEYFRAME, DELTA]).toContainEqual(plaintext);
      log.push(name);
    },
    requestKeyFrame: () => void log.push('request'),
  });
});

const encrypt = async (frame: Bytes, now = 0): Promise<Bytes> =>
  (await encryptor.encrypt('video', frame, now)) ?? frame;
const addKey = (epoch: 0 | 1, now = 0): void => keyring.add(keyIdOf(ADA, epoch), KEYS[epoch], now);

it('leaves in the clear only what a node parses', async () => {
  const frames = [
    ['video', KEYFRAME, 10],
    ['video', DELTA, 1],
    ['audio', concat(Uint8Array.of(0x78), CONTENT), 1],
    ['audio', concat(Uint8Array.of(0x7b, 3), CONTENT), 2],
    ['audio', Uint8Array.of(0x78), 1],
  ] as const;
  for (const [kind, frame, clear] of frames) {
    const encrypted = (await encryptor.encrypt(kind, frame, 0)) ?? frame;
    expect(encrypted.subarray(0, clear)).toEqual(frame.subarray(0, clear));
    expect(readHeader(encrypted.subarray(clear))?.keyId).toBe(keyIdOf(ADA, 0));
    expect(new TextDecoder().decode(encrypted)).not.toContain('confidential');
  }
});

it('sends nothing without a key, and no keyframe of another codec', async () => {
  expect(await new Encryptor().encrypt('video', KEYFRAME, 0)).toBeUndefined();
  expect(await encryptor.encrypt('video', concat(Uint8Array.of(0, 0, 0, 1), CONTENT), 0)).toBeUndefined();
});

it('never repeats a counter, even if tracks encrypt simultaneously', async () => {
  const frames = await Promise.all(Array.from({ length: 300 }, () => encrypt(DELTA)));
  expect(new Set(frames.map((frame) => readHeader(frame.subarray(1))?.counter)).size).toBe(300);
});

it('switches to the next key at its deadline, without being told', async () => {
  await encrypt(DELTA);
  encryptor.prepare(keyIdOf(ADA, 1), KEYS[1], 750);
  const frames = [await encrypt(DELTA, 749), await encrypt(DELTA, 750)];
  expect(frames.map((frame) => readHeader(frame.subarray(1))?.keyId)).toEqual([keyIdOf(ADA, 0), keyIdOf(ADA, 1)]);
});

it('plays no frame that is clear, cut, altered or attributed to someone else', async () => {
  addKey(0);
  const frame = await encrypt(KEYFRAME);
  for (const at of frame.keys()) {
    await decryptor.receive(
      'altered',
      frame.map((byte, index) => (index === at ? byte ^ 4 : byte)),
      ADA,
      0,
    );
    await decryptor.receive('cut', frame.subarray(0, at), ADA, 0);
  }
  await decryptor.receive('clear', KEYFRAME, undefined, 0);
  await decryptor.receive("Bob's", frame, BOB, 0);
  await decryptor.receive('intact', frame, ADA, 0);
  expect(log).toEqual(['intact']);
});

it('holds frames until their key arrives', async () => {
  await decryptor.receive('1', await encrypt(KEYFRAME), ADA, 0);
  await decryptor.receive('2', await encrypt(DELTA), ADA, 30);
  expect(log).toEqual([]);
  addKey(0, 100);
  await Promise.all([decryptor.release(100), decryptor.receive('3', await encrypt(DELTA), ADA, 100)]);
  expect(log).toEqual(['1', '2', '3']);
});

it('asks for a keyframe if the key came too late', async () => {
  await decryptor.receive('1', await encrypt(KEYFRAME), ADA, 0);
  addKey(0);
  await decryptor.receive('2', await encrypt(DELTA), ADA, HOLD_MS.video + 1);
  expect(log).toEqual(['request', '2']);
});

it('does not wait for a key from before our arrival, and asks for a keyframe until one comes', async () => {
  await decryptor.receive('old', await encrypt(KEYFRAME), ADA, 0);
  encryptor.prepare(keyIdOf(ADA, 1), KEYS[1], 0);
  addKey(1);
  for (const [frame, now] of [
    [DELTA, 0],
    [DELTA, 500],
    [DELTA, 1000],
    [KEYFRAME, 1100],
    [DELTA, 3000],
  ] as const)
    await decryptor.receive(String(now), await encrypt(frame), ADA, now);
  expect(log).toEqual(['request', '0', '500', 'request', '1000', '1100', '3000']);
});

it('accepts a replaced key only for a moment, and no key of someone who has left', () => {
  addKey(0);
  addKey(1, 100);
  const has = (now: number): boolean[] => [0, 1].map((epoch) => keyring.has(keyIdOf(ADA, epoch), now));
  expect([has(99 + RETIRE_MS), has(100 + RETIRE_MS)]).toEqual([
    [true, true],
    [false, true],
  ]);
  keyring.forget(ADA);
  expect(has(100)).toEqual([false, false]);
});

it('accepts a duplicate from a second node, but no replay', async () => {
  addKey(0);
  const frame = await encrypt(KEYFRAME);
  for (const now of [0, 1000, 2 * REPLAY_INTERVAL_MS]) await decryptor.receive(String(now), frame, ADA, now);
  await decryptor.receive('new', await encrypt(KEYFRAME), ADA, 2 * REPLAY_INTERVAL_MS);
  expect(log).toEqual(['0', '1000', 'new']);
});
