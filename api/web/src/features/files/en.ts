// English texts for files in the chat.
import { counted, number, size } from '../../text/english';
import { translated } from '../../text/translation';

const names = (count: number): string => counted(count, 'file');

export const filesText = translated('files', {
  attach: 'Attach files',
  drop: 'Drop files to attach them to a message',
  attached: 'Attached files',
  size,
  uploading: (name: string) => `Uploading ${name}`,
  /** Announced by screen readers. */
  allUploading: (count: number) => `Uploading ${names(count)}`,
  allReady: (count: number) => `${names(count)} attached`,
  cancel: (name: string) => `Cancel upload of ${name}`,
  remove: (name: string) => `Remove ${name}`,
  tryAgain: (name: string) => `Upload ${name} again`,
  tooMany: (limit: number) => `You can attach up to ${number(limit)} files. Send the rest in another message.`,
  folder: "Folders can't be attached. Open the folder and choose the files, or compress it into one file.",
  otherRoom: "You're in another room now. Send the message to this room?",

  enlarge: (name: string) => `Enlarge ${name}`,
  show: (name: string) => `Show ${name}`,
  save: 'Save',
  saveOf: (name: string) => `Save ${name}`,
  deleteOf: (name: string) => `Delete ${name}`,
  confirmDelete: (name: string) => `Delete ${name} for everyone?`,
  /** Error messages, keyed by the server's error code. */
  errors: {
    ACCESS_DENIED: "You can't share files in this meeting. Ask the host.",
    CONFLICT: 'This file is being updated. Wait a moment and try again.',
    FILE_NOT_FOUND: 'This file is no longer available. Ask the sender to share it again.',
    /** This error comes from a reverse proxy, such as nginx, that has its own size limit. */
    HTTP_413: "This file is too large for the server's proxy. Ask your administrator to raise the upload limit.",
    INSUFFICIENT_STORAGE: 'The server is out of storage space. Contact your administrator, or try a smaller file.',
    NODE_FULL: 'The server is busy with other uploads. Wait a moment and try again.',
    PAYLOAD_TOO_LARGE: 'This file is too large. Choose a smaller one, or compress it.',
    RATE_LIMIT_EXCEEDED: "You're uploading too many files. Wait a minute and try again.",
    STORAGE_LIMIT_REACHED: 'The storage limit has been reached. Delete files that are no longer needed.',
    STORAGE_UNAVAILABLE: "The server can't reach its file storage. Wait a moment and try again.",
    UNREACHABLE: 'The connection was lost. Check your internet connection and try again.',
  },
  tooLarge: (limit: string) => `This file is too large. The limit is ${limit}. Choose a smaller one, or compress it.`,
  notAccepted: 'File sharing is turned off on this server. Contact your administrator.',
});
