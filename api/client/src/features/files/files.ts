// The files in the chat: uploaded first, and then sent with a message.
import { ApiError, FileTooLarge } from '../../errors';
import type { Meeting } from '../../meeting';
import type { FileInfo } from '../../protocol/messages';
import type { UploadOptions } from '../../rest/upload';

/**
 * Files above this size are checked against the limits before the upload. A server that rejects a file mid-upload may
 * close the connection, and browsers then hide the reason.
 */
const CHECKED_FROM_BYTES = 1_000_000;

export class ChatFiles {
  constructor(private readonly meeting: Meeting) {}

  /**
   * Uploads a file for the `files` option of `Chat.send`. Nobody else sees it until it is sent. `name` overrides the
   * file's name. Throws a `PlenaryError`, such as `FileTooLarge`.
   */
  async upload(file: Blob, { name, ...options }: UploadOptions & { name?: string } = {}): Promise<FileInfo> {
    if (file.size > CHECKED_FROM_BYTES) {
      // With `from`, the request also succeeds if the archives of earlier occurrences are unreadable.
      const path = `files?limit=1&from=${new Date().toISOString()}` as const;
      const { max_file_bytes: most, free_bytes: free } = await this.meeting.rest('GET', path);
      if (free === 0) throw new ApiError(409, 'STORAGE_LIMIT_REACHED', 'the meeting has no space left for files');
      if (typeof most === 'number' && file.size > most) throw new FileTooLarge(most);
    }
    return this.meeting.upload(name ?? (file instanceof File ? file.name : ''), file, options);
  }

  /** Returns the content of a file, for example to show an image. Throws a `PlenaryError`. */
  async read(id: string): Promise<Blob> {
    return this.meeting.download(`files/${id}`);
  }

  /**
   * Returns a URL with which the browser can save a file of any size. It expires after five minutes. Throws a
   * `PlenaryError`.
   */
  async link(id: string): Promise<string> {
    return (await this.meeting.rest('GET', `files/${id}/link`)).url;
  }

  /** Deletes a file and removes it from its message. Hosts can delete any public file. Throws a `PlenaryError`. */
  async delete(id: string): Promise<void> {
    await this.meeting.rest('DELETE', `files/${id}`);
  }
}
