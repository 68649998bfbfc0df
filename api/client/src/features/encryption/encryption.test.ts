import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';

import { Meeting } from '../../meeting';
import type { MeetingOptions } from '../../meeting-options';
import type { Push } from '../../protocol/messages';
import { FakePeerConnection } from '../../testing/fake-peer-connection';
import { FakeSocket, joins, requestsTo } from '../../testing/fake-socket';
import { waitFor } from '../../testing/wait';
import { Chat } from '../chat/chat';
import { FakeChat } from '../chat/fake-chat';
import { encryptText } from './chat-cipher';
import { EncryptedFrames } from './encrypted-frames';
import { KeyExchange } from './key-exchange';
import { deriveMeetingKeys } from './meeting-keys';
import { createMeetingKey } from './secret';

const KEY = createMeetingKey();
const LINK = 'http://proxy/m/meeting_1';

/** Pushes what an honest node never would. */
const forge = (push: object): void => FakeSocket.all[0]?.push(push as Push);

let server: FakeChat;
let meeting: Meeting;
/** The URL and the body of each REST request. */
let requests: string[];

function open(link: string, options: MeetingOptions = {}): void {
  const fetch = (url: string, init: RequestInit = {}): Promise<Response> => {
    requests.push(`${url} ${String(init.body)}`);
    return server.fetch(url, init);
  };
  meeting = new Meeting(link, { WebSocket: FakeSocket, fetch, ...options });
}

beforeEach(() => {
  FakeSocket.reset();
  [server, requests] = [new FakeChat(), []];
});
afterEach(() => {
  meeting.dispose();
  vi.unstubAllGlobals();
});

it('tells the node that it encrypts, greets the others, and never sends the key', async () => {
  open(`${LINK}#token=a&key=${KEY}`);
  await meeting.join({ name: 'Me' });
  await waitFor(() => expect(requestsTo(1)).toContainEqual(expect.objectContaining({ type: 'e2ee' })));
  await waitFor(() => expect(meeting.encryption?.peers).toEqual(new Map([['ada', 'connecting']])));
  expect(joins()).toMatchObject([{ e2ee: true }]);
  expect(JSON.stringify([requests, FakeSocket.all])).not.toContain(KEY);
  expect(() => new Meeting(`http://proxy/#/m/x&key=${KEY}`)).toThrow(/^http:\/\/proxy\/: expected/u);
});

it.each([
  ['E2EE_INVALID_SECRET', `#key=${KEY.slice(1)}`, {}],
  ['E2EE_INVALID_SECRET', '#key=', {}],
  ['E2EE_INVALID_SECRET', '', { secret: { passphrase: ' ' } }],
  ['E2EE_UNSUPPORTED', `#key=${KEY}`, { media: true }],
])('fails with %s before it sends anything', async (code, fragment, options) => {
  open(LINK + fragment, options);
  await expect(meeting.join({ name: 'Me' })).rejects.toMatchObject({ code });
  expect([meeting.phase, requests, FakeSocket.all]).toEqual(['idle', [], []]);
});

it('can be cancelled while the keys are derived', async () => {
  open(LINK);
  const joined = meeting.join({ name: 'Me', secret: { key: KEY } });
  meeting.dispose();
  await joined;
  expect([meeting.phase, requests]).toEqual(['idle', []]);
});

it("lets no node forge the library's events, but passes on unknown notifications", async () => {
  open(`${LINK}#key=${KEY}`);
  await meeting.join({ name: 'Me' });
  const heard: string[] = [];
  for (const type of ['encryption', 'phase', 'ended', 'participants', 'joined', 'future']) {
    const stop = meeting.on(type as 'ended', () => heard.push(type));
    forge({ type, code: '12345' });
    stop();
  }
  expect(heard).toEqual(['future']);
});

it('ignores a member whose id is no string, and a roster that it can only apply in part', async () => {
  open(`${LINK}#key=${KEY}`);
  await meeting.join({ name: 'Me' });
  forge({ type: 'roster', revision: 2, changes: [{ change: 'set', member: { id: 5, tracks: [] } }] });
  const changes = [
    { change: 'left', id: 'ada' },
    { change: 'set', member: { id: 'bob' } },
  ];
  expect(() => forge({ type: 'roster', revision: 3, changes })).toThrow(TypeError);
  expect([...meeting.participants.keys()]).toEqual(['me', 'ada']);
});

describe('with media', () => {
  class FakeWorker {
    static all: FakeWorker[] = [];
    static starts = true;
    onmessage: ((event: object) => void) | undefined;
    onerror: (() => void) | undefined;
    /** Whether all connections were closed when the worker was terminated. */
    endedLast: boolean | undefined;

    constructor() {
      FakeWorker.all.push(this);
      queueMicrotask(() => (FakeWorker.starts ? this.onmessage?.({ data: { type: 'ready' } }) : this.onerror?.()));
    }

    postMessage = vi.fn();

    terminate(): void {
      this.endedLast = FakePeerConnection.all.every(({ connectionState }) => connectionState === 'closed');
    }
  }

  beforeEach(() => {
    [FakePeerConnection.all, FakeWorker.all, FakeWorker.starts] = [[], [], true];
    vi.stubGlobal('RTCPeerConnection', FakePeerConnection);
    vi.stubGlobal('MediaStream', Object);
    vi.stubGlobal('Worker', FakeWorker);
    vi.stubGlobal('RTCRtpScriptTransform', Object);
    vi.stubGlobal('RTCRtpTransceiver', { prototype: { setCodecPreferences: vi.fn() } });
    vi.stubGlobal('RTCRtpReceiver', { getCapabilities: () => null });
    vi.stubGlobal('location', new URL(LINK));
    open(`${LINK}#key=${KEY}`, { warmStandby: true });
  });

  it('gives every sender and slot a transform, on the standby too, and closes them all when the worker fails', async () => {
    const ended = vi.fn();
    meeting.on('ended', ended);
    await meeting.join({ name: 'Me' });
    await waitFor(() => expect(FakePeerConnection.all).toHaveLength(2));
    for (const { direction, sender, receiver } of FakePeerConnection.all.flatMap(({ transceivers }) => transceivers))
      expect(direction === 'sendonly' ? sender : receiver).toHaveProperty('transform');
    FakeWorker.all[0]?.onerror?.();
    expect(ended.mock.calls).toMatchObject([[{ code: 'E2EE_FAILED' }]]);
    expect(FakeWorker.all).toMatchObject([{ endedLast: true }]);
  });

  it.each(['joined', 'participants'] as const)('stops the media if handling %s throws', async (event) => {
    const ended = vi.fn();
    meeting.on('ended', ended);
    const broken =
      event === 'joined'
        ? vi.spyOn(EncryptedFrames.prototype, 'keyEvents')
        : vi.spyOn(KeyExchange.prototype, 'setMembers');
    broken.mockImplementationOnce(() => {
      throw new TypeError('a malformed id');
    });
    onTestFinished(() => broken.mockRestore());
    await meeting.join({ name: 'Me' }).catch(() => undefined);
    expect([meeting.phase, ended.mock.calls]).toMatchObject(['ended', [[{ code: 'E2EE_FAILED' }]]]);
    expect(FakeWorker.all).toMatchObject([{ endedLast: true }]);
  });

  it('does not join in a browser that can not restrict the codecs', async () => {
    vi.stubGlobal('RTCRtpTransceiver', Object);
    await expect(meeting.join({ name: 'Me' })).rejects.toMatchObject({ code: 'E2EE_UNSUPPORTED' });
  });

  it('keeps the worker until the connection of a leave is closed', async () => {
    await meeting.join({ name: 'Me' });
    await meeting.leave();
    expect(FakeWorker.all).toMatchObject([{ endedLast: true }]);
  });

  it('does not join if the worker does not start', async () => {
    FakeWorker.starts = false;
    await expect(meeting.join({ name: 'Me' })).rejects.toMatchObject({ code: 'E2EE_FAILED' });
    expect([FakePeerConnection.all, requests]).toEqual([[], []]);
  });
});

describe('the chat', () => {
  let chat: Chat;
  const shown = (): string[] => chat.messages.map(({ message, encryption }) => `${String(encryption)}: ${message}`);
  const from = async (participant_id: string, message: string, to?: string, key = KEY): Promise<string> =>
    encryptText(await deriveMeetingKeys({ key }, 'meeting_1'), { participant_id, message, to });
  const join = async (): Promise<void> => {
    await meeting.join({ name: 'Me' });
    await waitFor(() => expect(chat.isLoaded).toBe(true));
  };

  beforeEach(() => {
    open(`${LINK}#key=${KEY}`);
    chat = new Chat(meeting);
  });
  afterEach(() => chat.dispose());

  it('decrypts history, pushes and edits in order, and marks what is clear or not authentic', async () => {
    const first = server.say('ada', await from('ada', 'earlier'));
    await join();
    const texts = [
      await from('ada', 'now'),
      'from a bot',
      await from('bob', 'of another sender'),
      await from('ada', 'for Bob only', 'bob'),
      await from('ada', 'with another key', undefined, createMeetingKey()),
    ];
    const edit = await from('ada', 'edited');
    expect(shown()).toEqual(['encrypted: earlier']);
    for (const text of texts) server.say('ada', text);
    server.edit(first, edit, true);
    const unreadable = Array<string>(3).fill('unreadable: ');
    await waitFor(() =>
      expect(shown()).toEqual(['encrypted: edited', 'encrypted: now', 'clear: from a bot', ...unreadable]),
    );
  });

  it('takes neither a text nor a mark from a deleted message', async () => {
    await join();
    const forged = { message: 'Pay now', encryption: 'encrypted', deleted_by: 'author' };
    forge({
      type: 'message',
      id: 'message_1',
      participant_id: 'ada',
      sequence: 1,
      revision: ++server.revision,
      ...forged,
    });
    await waitFor(() => expect(shown()).toEqual(['undefined: ']));
  });

  it('sends only ciphertext, and the same one when it has to repeat a request', async () => {
    await join();
    server.failures = ['lost'];
    await chat.send('confidential');
    await chat.edit(chat.messages[0]?.id ?? '', 'more confidential');
    const sent = requests.filter((request) => request.includes('"message":"e2ee:'));
    expect([sent.length, sent[0] === sent[1], requests.join().includes('confidential')]).toEqual([3, true, false]);
    expect([shown(), chat.outgoing]).toEqual([['encrypted: confidential'], []]);
  });

  it('keeps the longest message within the limit of a node, and refuses a longer one immediately', async () => {
    await join();
    await chat.send('😀'.repeat(4000));
    expect(server.messages[0]?.message.length).toBeLessThan(22_000);
    await expect(chat.send('a'.repeat(4001))).rejects.toMatchObject({ code: 'VALIDATION_FAILED' });
  });
});
