// Encrypts and decrypts the texts of a chat, if its meeting has a secret.
import type { Meeting } from '../../meeting';
import type { ChatMessage } from '../../protocol/messages';
import type { ChatPush, ReadMessage } from './entries';
import type { OutgoingMessage } from './outbox';

export class ChatEncryption {
  /** Decrypting is asynchronous. This queue keeps pushes and responses in the order of their arrival. */
  #queue: Promise<unknown> = Promise.resolve();
  /** A repeated request must have the same body, or the server refuses its idempotency key. */
  readonly #sent = new Map<string, { sender: string | undefined; message: string }>();

  constructor(private readonly meeting: Meeting) {}

  /** The text to send for a message of the outbox. */
  async textOf({ key, text, to }: OutgoingMessage): Promise<string> {
    const { encryption, participantId: sender } = this.meeting;
    if (encryption === undefined) return text;
    // The ciphertext is bound to our participant id, which changes after a long interruption.
    const sent = this.#sent.get(key);
    if (sent !== undefined && sent.sender === sender) return sent.message;
    const message = await encryption.encryptText(text, to);
    this.#sent.set(key, { sender, message });
    return message;
  }

  /** Forgets the texts of messages that have left the outbox. */
  keepOnly(outgoing: readonly OutgoingMessage[]): void {
    for (const key of this.#sent.keys()) if (!outgoing.some((message) => message.key === key)) this.#sent.delete(key);
  }

  /** Calls `handle` with the decrypted push. Without encryption, this happens immediately. */
  readPush(push: ChatPush, handle: (push: ChatPush) => void): void {
    if (this.meeting.encryption === undefined) return handle(push);
    void this.#inOrder(async () => handle(push.type === 'message_reactions' ? push : await this.#decrypt(push)));
  }

  /** Decrypts the messages of a response. */
  async read(messages: unknown[]): Promise<unknown[]> {
    if (this.meeting.encryption === undefined) return messages;
    return this.#inOrder(() => Promise.all((messages as ChatMessage[]).map((message) => this.#decrypt(message))));
  }

  async #decrypt<M extends ChatMessage>(message: M): Promise<M & ReadMessage> {
    // A deleted message is not marked, so it must not carry any content from the node.
    if (message.deleted_by) return { ...message, message: '', files: [], encryption: undefined };
    return { ...message, ...(await this.meeting.encryption?.decryptText(message)) };
  }

  #inOrder<T>(task: () => Promise<T>): Promise<T> {
    const done = this.#queue.then(task);
    this.#queue = done.catch(() => undefined);
    return done;
  }
}
