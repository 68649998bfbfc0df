import { beforeAll, expect, it } from 'vitest';

import { randomBytes, toBase64Url } from './bytes';
import { Envelopes } from './envelopes';
import type { Endpoint, KeyMessage } from './key-exchange';
import { deriveMeetingKeys, type MeetingKeys } from './meeting-keys';
import { createMeetingKey } from './secret';
import { verificationCode } from './verification-code';

const SECRET = { key: createMeetingKey() };
const nonce = (): string => toBase64Url(randomBytes(16));
const endpoint = ({ publicKey }: Envelopes): Endpoint => ({ publicKey, visit: nonce() });

let keys: MeetingKeys;
let ada: Envelopes;
let bob: Envelopes;
let eve: Envelopes;
let key: Extract<KeyMessage, { type: 'key' }>;

beforeAll(async () => {
  keys = await deriveMeetingKeys(SECRET, 'meeting_1');
  [ada, bob, eve] = await Promise.all([Envelopes.create(keys), Envelopes.create(keys), Envelopes.create(keys)]);
  key = { type: 'key', sender: endpoint(ada), receiver: endpoint(bob), epoch: 7, baseKey: randomBytes(16) };
});

it("carries each kind of message within a node's limit, and never shows the media key", async () => {
  const { baseKey, ...ack } = key;
  const hello: KeyMessage = { type: 'hello', sender: key.sender, challenge: nonce(), response: nonce() };
  for (const message of [key, hello, { ...ack, type: 'ack' } as const]) {
    const data = await ada.seal('ada', 'bob', message);
    expect(await bob.open('ada', 'bob', data)).toEqual(message);
    expect([data.length <= 1024, data.includes(toBase64Url(baseKey))]).toEqual([true, false]);
  }
});

it('refuses a message with another secret, meeting, sender, receiver or content', async () => {
  const data = await ada.seal('ada', 'bob', key);
  const stranger = await Envelopes.create(await deriveMeetingKeys({ key: createMeetingKey() }, 'meeting_1'));
  const elsewhere = await Envelopes.create(await deriveMeetingKeys(SECRET, 'meeting_2'));
  const results = await Promise.all([
    stranger.open('ada', 'bob', data),
    elsewhere.open('ada', 'bob', data),
    bob.open('eve', 'bob', data),
    bob.open('ada', 'eve', data),
    bob.open('ada', 'bob', data.replace('"epoch":7', '"epoch":8')),
    bob.open('ada', 'bob', 'hello'),
  ]);
  expect(new Set(results)).toEqual(new Set(['foreign']));
});

it('keeps a media key from others who have the secret, and lets them seal none as its sender', async () => {
  expect(await eve.open('ada', 'bob', await ada.seal('ada', 'bob', key))).toBe('unusable');
  expect(await bob.open('ada', 'bob', await eve.seal('ada', 'bob', key))).toBe('unusable');
});

it('ignores a hello that could not be answered', async () => {
  const faulty: KeyMessage[] = [
    { type: 'hello', sender: { ...key.sender, publicKey: `B${'A'.repeat(86)}` } },
    { type: 'hello', sender: key.sender, challenge: 'x'.repeat(700) },
    { type: 'hello' } as KeyMessage,
  ];
  for (const hello of faulty)
    expect(await bob.open('ada', 'bob', await ada.seal('ada', 'bob', hello))).toBe('unusable');
});

it('derives the same keys from a passphrase, however it was typed', async () => {
  const passphrases = ['caf\u00e9 1', ' cafe\u0301 \uff11 ', 'cafe 1'];
  const [one, same, other] = await Promise.all(passphrases.map((passphrase) => deriveMeetingKeys({ passphrase }, 'm')));
  expect(same?.psk).toEqual(one?.psk);
  expect(other?.psk).not.toEqual(one?.psk);
});

it('has a verification code that depends on all ids and keys, but not on their order', async () => {
  const code = (...members: string[]): Promise<string> =>
    verificationCode(
      'meeting_1',
      members.map((member) => member.split(':') as [string, string]),
    );
  const codes = await Promise.all([
    code('a:1', 'b:2'),
    code('a:1', 'b:3'),
    code('a:1', 'c:2'),
    code('a:1', 'b:2', 'c:3'),
  ]);
  expect(new Set(codes).size).toBe(4);
  expect(await code('b:2', 'a:1')).toBe(codes[0]);
  expect(codes[0]).toMatch(/^\d{5}( \d{5}){7}$/u);
});
