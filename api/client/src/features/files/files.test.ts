import { afterEach, beforeEach, expect, it, vi } from 'vitest';

import { FileTooLarge } from '../../errors';
import { Meeting } from '../../meeting';
import { FakeSocket } from '../../testing/fake-socket';
import { waitFor } from '../../testing/wait';
import { Chat } from '../chat/chat';
import { FakeChat } from '../chat/fake-chat';
import { Whiteboards } from '../whiteboards/whiteboards';

const PLAN = { id: 'file_1', name: 'plan.pdf', media_type: 'application/pdf', size: 4 };

let server: FakeChat;
let meeting: Meeting;
let chat: Chat;
/** The uploads that have arrived: their names, types and keys. */
let uploads: { url: string; type: string | undefined; key: string | undefined }[];
/** The number of uploads that will fail. */
let failures: number;
/** The meeting's free storage; null without a limit. */
let free: number | null;

beforeEach(async () => {
  FakeSocket.reset();
  server = new FakeChat();
  uploads = [];
  failures = 0;
  free = null;
  const fetch = async (url: string, init: RequestInit = {}): Promise<Response> => {
    if (!url.includes('/files')) return server.fetch(url, init);
    if (init.method !== 'POST')
      return new Response(JSON.stringify({ data: { files: [], max_file_bytes: free ?? 2_000_000, free_bytes: free } }));
    const headers = new Headers(init.headers);
    uploads.push({
      url: url.split('/meeting_1/')[1] ?? '',
      type: headers.get('content-type') ?? undefined,
      key: headers.get('idempotency-key') ?? undefined,
    });
    init.signal?.throwIfAborted();
    if (failures-- > 0) throw new TypeError('the connection broke');
    return new Response(JSON.stringify({ data: { files: [PLAN] } }), { status: 201 });
  };
  meeting = new Meeting('http://proxy/m/meeting_1', { media: false, WebSocket: FakeSocket, fetch });
  chat = new Chat(meeting);
  await meeting.join({ name: 'Me' });
});
afterEach(() => {
  chat.dispose();
  meeting.dispose();
});

it('uploads a file under one key until it has arrived, and sends it with a message', async () => {
  failures = 1;
  const file = await chat.files.upload(new Blob(['plan'], { type: 'application/pdf' }), { name: 'plan & more.pdf' });
  expect(uploads[0]).toMatchObject({ url: 'files?name=plan%20%26%20more.pdf', type: 'application/pdf' });
  expect(uploads[1]).toEqual(uploads[0]);
  const post = vi.spyOn(server, 'fetch');
  await chat.send('', { files: [file] });
  expect(JSON.parse(post.mock.calls[0]?.[1]?.body as string)).toMatchObject({ message: '', files: ['file_1'] });
  expect(chat.outgoing).toEqual([]);
});

it('uploads an image to a whiteboard', async () => {
  expect(await new Whiteboards(meeting).addImage('whiteboard_1', new Blob(['image'], { type: 'image/png' }))).toBe(
    'file_1',
  );
  expect(uploads).toMatchObject([{ url: 'files?whiteboard_id=whiteboard_1', type: 'image/png' }]);
});

it('does not send a file that is too large', async () => {
  const upload = chat.files.upload(new Blob([new Uint8Array(2_000_001)]));
  await expect(upload).rejects.toEqual(new FileTooLarge(2_000_000));
  free = 0;
  await expect(chat.files.upload(new Blob([new Uint8Array(2_000_000)]))).rejects.toMatchObject({
    code: 'STORAGE_LIMIT_REACHED',
  });
  expect(uploads).toEqual([]);
});

it('stops when it is cancelled', async () => {
  const controller = new AbortController();
  controller.abort();
  await expect(chat.files.upload(new Blob(['plan']), { signal: controller.signal })).rejects.toMatchObject({
    name: 'AbortError',
  });
  expect(uploads).toHaveLength(1);
});

it('knows the files of messages', () => {
  const message = {
    type: 'message',
    id: 'msg_9',
    participant_id: 'ada',
    participant_name: 'Ada',
    message: '',
    timestamp: '2026-01-01T10:00:00Z',
    sequence: 9,
    revision: 9,
  } as const;
  const received = vi.fn();
  chat.on('received', received);
  FakeSocket.all[0]?.push({ ...message, files: [PLAN] });
  return waitFor(() => expect(received).toHaveBeenCalledWith(expect.objectContaining({ files: [PLAN] })));
});
