import { ApiError, type Chat, type ChatFiles, type FileInfo, type Meeting, type UploadOptions } from '@plenary/client';
import { expect, it, vi } from 'vitest';

import { waitFor } from '../../../../client/src/testing/wait';
import { Attachments } from './attachments.svelte';
import { filesIn, pastedFiles } from './dropped-files';
import { FileMessage, FileMessages } from './file-messages.svelte';
import { ImageCache } from './image-cache';

const infoOf = (name: string): FileInfo => ({ id: `file_${name}`, name, media_type: 'text/plain', size: 1 });

/** A fake `ChatFiles` whose uploads finish when the test says so. */
function uploads(): {
  files: ChatFiles;
  end: (name: string, error?: Error) => void;
  deleted: string[];
  begun: string[];
} {
  const ends = new Map<string, (error?: Error) => void>();
  const [deleted, begun]: string[][] = [[], []];
  const upload = (file: File, { signal }: UploadOptions): Promise<FileInfo> => {
    begun?.push(file.name);
    return new Promise((resolve, reject) => {
      ends.set(file.name, (error) => (error === undefined ? resolve(infoOf(file.name)) : reject(error)));
      signal?.addEventListener('abort', () => reject(new Error('cancelled')));
    });
  };
  const remove = (id: string): Promise<void> => Promise.resolve(void deleted?.push(id));
  return {
    files: { upload, delete: remove } as unknown as ChatFiles,
    end: (name, error) => ends.get(name)?.(error),
    deleted: deleted ?? [],
    begun: begun ?? [],
  };
}

const named = (...names: string[]): File[] => names.map((name) => new File(['x'], name));

function sending(room: { now: string | undefined } = { now: undefined }): {
  messages: FileMessages;
  send: ReturnType<typeof vi.fn>;
  failed: ReturnType<typeof vi.fn>;
} {
  const [send, failed] = [vi.fn(() => Promise.resolve()), vi.fn()];
  const meeting = {
    get me() {
      return { breakout_room: room.now };
    },
  } as unknown as Meeting;
  return { messages: new FileMessages({ send } as unknown as Chat, meeting, failed), send, failed };
}

it('sends a message when its files are uploaded, a few at a time', async () => {
  const { files, end, begun } = uploads();
  const attachments = new Attachments(files);
  expect(attachments.add(named('1', '2', '3', '4'))).toBe(true);
  await waitFor(() => expect(begun).toEqual(['1', '2', '3']));
  const { messages, send } = sending();
  const sent = messages.send(new FileMessage('look', { to: 'ada' }, attachments));
  end('2');
  await waitFor(() => expect(begun).toContain('4'));
  expect([send.mock.calls.length, messages.list.length]).toEqual([0, 1]);
  for (const name of ['1', '3', '4']) end(name);
  await sent;
  expect(send).toHaveBeenCalledWith('look', { to: 'ada', files: ['1', '2', '3', '4'].map(infoOf) });
  expect(messages.list).toEqual([]);
});

it('shows the progress of an empty file, too', async () => {
  const upload = (_: File, { onProgress }: UploadOptions): Promise<FileInfo> => {
    onProgress?.(0);
    return Promise.resolve(infoOf('empty'));
  };
  const attachments = new Attachments({ upload } as unknown as ChatFiles);
  attachments.add([new File([], 'empty')]);
  await attachments.finish();
  expect(attachments.list[0]?.sent).toBe(0);
});

it('keeps a message whose file failed, and uploads that one again', async () => {
  const { files, end, begun } = uploads();
  const attachments = new Attachments(files);
  attachments.add(named('1', '2'));
  await waitFor(() => expect(begun).toHaveLength(2));
  const { messages, send, failed } = sending();
  const message = new FileMessage('', {}, attachments);
  const first = messages.send(message);
  end('1');
  end('2', new ApiError(507, 'INSUFFICIENT_STORAGE', 'full'));
  await first;
  expect([failed.mock.calls.length, attachments.hasFailed]).toEqual([1, true]);
  const second = messages.send(message);
  await waitFor(() => expect(begun).toEqual(['1', '2', '2']));
  end('2');
  await second;
  expect(send).toHaveBeenCalledOnce();
});

it('does not send a message to another room than the one it was written in', async () => {
  const { files, end, begun } = uploads();
  const attachments = new Attachments(files);
  attachments.add(named('1'));
  await waitFor(() => expect(begun).toHaveLength(1));
  const room: { now: string | undefined } = { now: undefined };
  const { messages, send } = sending(room);
  const message = new FileMessage('', {}, attachments);
  const sent = messages.send(message);
  room.now = 'ideas';
  end('1');
  await sent;
  expect([send.mock.calls.length, message.isElsewhere]).toEqual([0, true]);
  await messages.send(message);
  expect(send).toHaveBeenCalledOnce();
  // A private message has the same recipient in every room.
  const toAda = messages.send(new FileMessage('', { to: 'ada' }, attachments));
  room.now = undefined;
  await toAda;
  expect(send).toHaveBeenCalledTimes(2);
});

it('deletes the upload of a removed attachment', async () => {
  const { files, end, begun, deleted } = uploads();
  const attachments = new Attachments(files);
  attachments.add(named('1', '2'));
  await waitFor(() => expect(begun).toHaveLength(2));
  end('1');
  await waitFor(() => expect(attachments.list[0]?.stored).toBeDefined());
  attachments.clear();
  expect([attachments.list, deleted]).toEqual([[], ['file_1']]);
  expect(attachments.add(named(...'abcdefghijk'))).toBe(false);
  expect(attachments.list).toHaveLength(10);
  attachments.clear();
});

it('takes the files that are dropped or pasted, but no folders, and no pictures of text', () => {
  const [plan, folder] = named('plan.pdf', 'folder');
  const item = (isDirectory: boolean): object => ({ kind: 'file', webkitGetAsEntry: () => ({ isDirectory }) });
  const transfer = {
    files: [plan, folder],
    items: [item(false), item(true)],
    types: ['Files'],
  } as unknown as DataTransfer;
  expect(filesIn(transfer)).toEqual({ files: [plan], hasFolder: true });
  expect(pastedFiles(transfer)).toEqual([plan, folder]);
  expect(pastedFiles({ ...transfer, types: ['text/plain', 'Files'] })).toEqual([]);
});

it('loads a picture once, and again after a failure', async () => {
  const read = vi
    .fn<(id: string) => Promise<Blob>>()
    .mockRejectedValueOnce(new Error('gone'))
    .mockResolvedValue(new Blob());
  const pictures = new ImageCache({ read });
  const [one, two] = ['1', '2'].map((id) => ({ id, size: 60_000_000 })) as [
    { id: string; size: number },
    { id: string; size: number },
  ];
  await expect(pictures.load(one)).rejects.toThrow('gone');
  await pictures.load(one);
  await pictures.load(one);
  expect(read).toHaveBeenCalledTimes(2);
  // The cache is too small for both images.
  await pictures.load(two);
  await pictures.load(one);
  expect(read).toHaveBeenCalledTimes(4);
});
