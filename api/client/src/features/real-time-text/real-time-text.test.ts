import { expect, it, vi } from 'vitest';

import type { Meeting } from '../../meeting';
import type { Push, RealTimeTextInfo } from '../../protocol/messages';
import { fakeCall, pass, socketsWith } from '../../testing/fake-call';
import { FakeSocket } from '../../testing/fake-socket';
import type { Encryption } from '../encryption/encryption';
import { decryptLine, encryptLine } from './line-cipher';
import { RealTimeText } from './real-time-text';

async function joined(): Promise<[RealTimeText, Meeting]> {
  const meeting = fakeCall({ media: false });
  await meeting.join({ name: 'Me' });
  return [new RealTimeText(meeting), meeting];
}

const push = (notification: Push): void => socketsWith('join').at(-1)?.push(notification);
const ada = (line: number, text: string, finished = false): RealTimeTextInfo => {
  return { participant: 'ada', name: 'Ada', line, text, finished };
};
const hear = (...line: Parameters<typeof ada>): void => push({ type: 'real_time_text', ...ada(...line) });

/** The texts sent so far. `.` marks a finished line, and `..` its repetition. */
const sent = (): string[] =>
  FakeSocket.all
    .flatMap(({ received }) => received)
    .flatMap((one) =>
      one.type === 'real_time_text' ? one.text + (one.repeated ? '..' : one.finished ? '.' : '') : [],
    );

it('sends the first key at once, then the newest text, and repeats a line for those who have missed it', async () => {
  const [text] = await joined();
  for (const typed of ['H', 'He', 'Hel']) text.type(typed);
  await pass(0);
  expect(sent()).toEqual(['H']);
  await pass(2000);
  expect(sent()).toEqual(['H', 'Hel', 'Hel']);
  text.type('Hello');
  await text.finish();
  expect([text.draft, text.typists]).toEqual([undefined, ['me']]);
  expect(text.lines).toMatchObject([{ text: 'Hello', isOwn: true, isFinished: true }]);
  await pass(10_000);
  expect([sent().slice(3), text.typists]).toEqual([['Hello', 'Hello.', 'Hello..', 'Hello..', 'Hello..'], []]);
});

it("doesn't repeat a finished line once someone has entered", async () => {
  const [text] = await joined();
  text.type('Quick');
  await text.finish();
  const member = { id: 'eve', name: 'Eve', role: 'attendee', tracks: [] };
  push({ type: 'roster', revision: 2, changes: [{ change: 'set', member }] });
  await pass(10_000);
  expect(sent()).toEqual(['Quick', 'Quick.']);
});

it('keeps one entry for each line, and reports it as finished once', async () => {
  const [text] = await joined();
  const finished = vi.fn();
  text.on('finished', finished);
  hear(1, 'Go');
  hear(2, 'Oops');
  hear(2, '');
  expect([text.lines.map((line) => line.text), text.typists, finished.mock.calls]).toEqual([['Go'], ['ada'], []]);
  hear(1, 'Good', true);
  await pass(3000);
  hear(1, 'Goo');
  hear(1, 'Good', true);
  expect([text.lines, text.typists]).toMatchObject([[{ name: 'Ada', text: 'Good', isFinished: true }], []]);
  expect(finished).toHaveBeenCalledOnce();
});

it('sends a finished line again if its node fails before the reply', async () => {
  const [text] = await joined();
  FakeSocket.slow = { 1: 'real_time_text' };
  text.type('Hi');
  const done = text.finish();
  await pass(0);
  socketsWith('join')[0]?.reset();
  await pass(1000);
  await done;
  expect([sent(), socketsWith('real_time_text').length]).toEqual([['Hi', 'Hi.', 'Hi.'], 2]);
});

it.each<[string, Push]>([
  ['a mute', { type: 'mute_all', source: 'microphone' }],
  ['a denial', { type: 'settings', locked: false, waiting_room: false, denied: ['unmute'], disabled: [] }],
  [
    'a move',
    {
      type: 'roster',
      revision: 2,
      changes: [{ change: 'set', member: { id: 'me', name: 'Me', role: 'attendee', tracks: [], breakout_room: 'r' } }],
    },
  ],
])('%s ends the line', async (_, notification) => {
  const [text] = await joined();
  text.type('Wait');
  await pass(0);
  push(notification);
  await text.finish();
  await pass(5000);
  expect([text.draft, sent()]).toEqual([undefined, ['Wait']]);
});

it('repeats nothing of the backstage once the webinar is live', async () => {
  const settings = { type: 'settings', locked: false, waiting_room: false, denied: [], disabled: [] } satisfies Push;
  const [text] = await joined();
  push({ ...settings, backstage: true });
  text.type('Test');
  await text.finish();
  text.type('Secret');
  await pass(200);
  const backstage = sent();
  expect(backstage).toContain('Secret');
  push(settings);
  await text.finish();
  await pass(10_000);
  expect([text.draft, text.lines, sent()]).toEqual([undefined, [], backstage]);
});

it('reads only what its typist has encrypted for that line', async () => {
  const cipher = await import('../encryption/encrypted-call');
  const keys = await cipher.deriveMeetingKeys({ key: 'A'.repeat(43) }, 'meeting_1');
  const encryption = {
    encryptText: (message, to) => cipher.encryptText(keys, { message, participant_id: 'ada', to }),
    decryptText: (message) => cipher.decryptText(keys, message),
  } as Encryption;
  const line = ada(1, await encryptLine(encryption, 1, 'Secret'));
  const forged = [{ ...line, line: 2 }, { ...line, participant: 'bob' }, ada(1, 'Clear')];
  const read = await Promise.all([line, ...forged].map((one) => decryptLine(encryption, one)));
  expect(read).toEqual(['Secret', undefined, undefined, undefined]);
  expect((await encryptLine(encryption, 1, '😀'.repeat(RealTimeText.MAX_LENGTH))).length).toBeLessThan(3000);
});
