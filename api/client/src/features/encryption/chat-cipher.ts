// Encrypts the text of chat messages with AES-256-GCM. The format is described in `api/adr/0013-encrypted-frames.md`.
import { ApiError } from '../../errors';
import { concat, fromBase64Url, labelled, randomBytes, toBase64Url, utf8, type Bytes } from './bytes';
import type { MeetingKeys } from './meeting-keys';

/** `unreadable`: the message was encrypted with another secret, or was altered. `clear`: a node can read it. */
export type TextEncryption = 'encrypted' | 'unreadable' | 'clear';

/** The fields of a chat message that are needed to decrypt it. */
export interface StoredText {
  message: string;
  participant_id: string;
  to?: string | null | undefined;
}

export interface DecryptedText {
  /** Empty if the message is unreadable. */
  message: string;
  encryption: TextEncryption;
}

const PREFIX = 'e2ee:';
const NONCE_BYTES = 12;
/** The server's limit for clear messages, in characters. The server can't count those of an encrypted one. */
const MAX_TEXT = 4000;

/** If the text is too long, this throws the error that the server has for a clear one. */
export async function encryptText(keys: MeetingKeys, text: StoredText): Promise<string> {
  // The server decides whether a message may be empty: it may if it has files.
  if (text.message.trim() === '') return '';
  if ([...text.message].length > MAX_TEXT)
    throw new ApiError(400, 'VALIDATION_FAILED', `a message can have at most ${String(MAX_TEXT)} characters`);
  const nonce = randomBytes(NONCE_BYTES);
  const sealed = await crypto.subtle.encrypt(parameters(keys, text, nonce), keys.chat, utf8(text.message));
  return PREFIX + toBase64Url(concat(nonce, new Uint8Array(sealed)));
}

export async function decryptText(keys: MeetingKeys, text: StoredText): Promise<DecryptedText> {
  if (!text.message.startsWith(PREFIX)) return { message: text.message, encryption: 'clear' };
  try {
    const bytes = fromBase64Url(text.message.slice(PREFIX.length));
    const [nonce, sealed] = [bytes.subarray(0, NONCE_BYTES), bytes.subarray(NONCE_BYTES)];
    const plain = await crypto.subtle.decrypt(parameters(keys, text, nonce), keys.chat, sealed);
    return { message: new TextDecoder().decode(plain), encryption: 'encrypted' };
  } catch {
    return { message: '', encryption: 'unreadable' };
  }
}

function parameters({ meeting }: MeetingKeys, { participant_id, to }: StoredText, iv: Bytes): AesGcmParams {
  return { name: 'AES-GCM', iv, additionalData: labelled('chat', meeting, participant_id, to ?? '') };
}
