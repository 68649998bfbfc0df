// English texts for chat.
import { counted, day, list, number, time } from '../../text/english';
import { translated } from '../../text/translation';

export const chatText = translated('chat', {
  title: 'Chat',
  messages: 'Messages',
  empty: 'No messages yet. Say hello!',
  /** For those who may not write. */
  emptyForReaders: 'No messages yet.',
  /** The marks are typed literally, so a translation keeps them. */
  formatting: 'You can write **bold**, _italic_ and `code`.',
  loading: 'Loading messages…',
  loadOlder: 'Show older messages',
  time,
  day,
  newMessages: 'New messages',
  toNewest: (unread: number) => (unread === 0 ? 'Go to newest message' : counted(unread, 'new message')),
  /** The label of a private message. */
  privateTo: (name: string) => `Private message to ${name}`,
  privateToYou: 'Private message to you',
  toAllRooms: 'To all rooms',
  edited: 'edited',
  deleted: { sender: 'Message deleted', host: 'Message deleted by a host' },
  originalGone: 'This message is no longer available.',
  /** Announced by screen readers. */
  received: (name: string, message: string, isPrivate: boolean) =>
    isPrivate ? `${name}, privately: ${message}` : `${name}: ${message}`,
  severalReceived: (count: number, names: string[]) => `${number(count)} new messages from ${list(names)}`,

  to: 'To',
  everyone: 'Everyone',
  recipients: 'Recipients',
  onlyHosts: 'You can send private messages only to hosts.',
  absent: 'Former participant',
  write: 'Write a message',
  writeTo: (name: string) => `Write a private message to ${name}`,
  send: 'Send',
  people: 'People to mention',
  replyingTo: (name: string) => `Reply to ${name}`,
  editing: 'Edit your message',
  cancel: 'Cancel',
  save: 'Save',
  tooLong: (limit: number) =>
    `Messages are limited to ${number(limit)} characters. Shorten this one, or send it in parts.`,
  sending: 'Sending…',
  notSent: 'Message not sent.',
  /** Error messages, keyed by the server's error code. */
  errors: {
    ACCESS_DENIED: "You can't do this in this meeting. Ask the host.",
    CONFLICT: 'This message has too many reactions. Choose one of the existing reactions.',
    NOT_CONNECTED: "You're not connected. Wait a moment and try again.",
    NOT_FOUND: 'This message is no longer available.',
    RATE_LIMIT_EXCEEDED: "You're sending messages too quickly. Wait a minute and try again.",
    ROOM_CHANGED: "You're in another room now. Send the message to this room?",
  },
  sendAgain: 'Send again',
  discard: 'Discard',
  typing: (names: string[]) =>
    names.length > 3 ? 'Several people are typing…' : `${list(names)} ${names.length === 1 ? 'is' : 'are'} typing…`,

  actions: (name: string) => `Options for the message from ${name}`,
  reply: 'Reply',
  edit: 'Edit',
  confirmDelete: 'Delete for everyone?',
  emojis: 'Emojis',
  moreEmojis: 'More emojis',
  reaction: (emoji: string, count: number) => `${emoji} ${number(count)}`,
  messagePrivately: 'Message privately',
  savingChat: 'Saving the chat…',
  saveAs: { text: 'Save chat as text', csv: 'Save chat as spreadsheet (CSV)', json: 'Save chat as JSON' },
  fileName: (format: string) => `chat.${format}`,
});
