// Decrypts chat messages outside a call.
import { Meeting, type ChatEntry } from '@plenary/client';

import { linkTo } from '../../rest/link';
import { isDamaged, loadSecret } from '../../storage/secrets';

/** An encrypted text has a prefix, and at least a nonce and a tag in Base64. */
const CIPHERTEXT = /^e2ee:[\w-]{38,}$/u;

export class StoredChat {
  readonly #encryption: Meeting['encryption'];

  constructor(meeting: string) {
    const secret = loadSecret(meeting);
    if (secret === undefined || isDamaged(secret)) return;
    this.#encryption = new Meeting(linkTo(location.origin, meeting), { media: false, secret }).encryption;
  }

  get hasSecret(): boolean {
    return this.#encryption !== undefined;
  }

  /** Without a secret, an encrypted message becomes unreadable, and a clear one stays unmarked. */
  async decrypt(entry: ChatEntry): Promise<ChatEntry> {
    if (entry.deleted_by) return { ...entry, message: '', files: [] };
    if (this.#encryption !== undefined) return { ...entry, ...(await this.#encryption.decryptText(entry)) };
    return CIPHERTEXT.test(entry.message) ? { ...entry, message: '', encryption: 'unreadable' } : entry;
  }
}
