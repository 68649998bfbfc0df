// Derives a meeting's long-lived keys from its secret, as described in `api/adr/0012-key-exchange.md`.
import { PlenaryError } from '../../errors';
import { fromBase64Url, labelled, utf8, type Bytes } from './bytes';
import type { MeetingSecret } from './secret';

/** The number that OWASP recommends for PBKDF2 with SHA-256. */
const PASSPHRASE_ROUNDS = 600_000;
const KEY_BITS = 256;
/** 32 bytes in base64url. */
const KEY_PATTERN = /^[\w-]{43}$/u;

export interface MeetingKeys {
  meeting: string;
  /** HPKE's pre-shared key. */
  psk: Bytes;
  /** Authenticates key messages. */
  mac: CryptoKey;
  /** Encrypts chat messages. */
  chat: CryptoKey;
}

/** Throws a `PlenaryError` if the secret is malformed. */
export async function deriveMeetingKeys(secret: MeetingSecret, meeting: string): Promise<MeetingKeys> {
  const { subtle } = crypto;
  const material = 'key' in secret ? decodeKey(secret.key) : await stretch(secret.passphrase, meeting);
  const root = await subtle.importKey('raw', material, 'HKDF', false, ['deriveBits']);
  const derive = async (purpose: string): Promise<Bytes> => {
    const parameters = { name: 'HKDF', hash: 'SHA-256', salt: utf8(meeting), info: labelled(purpose) };
    return new Uint8Array(await subtle.deriveBits(parameters, root, KEY_BITS));
  };
  const hmac = { name: 'HMAC', hash: 'SHA-256' };
  return {
    meeting,
    psk: await derive('psk'),
    mac: await subtle.importKey('raw', await derive('mac'), hmac, false, ['sign', 'verify']),
    chat: await subtle.importKey('raw', await derive('chat'), 'AES-GCM', false, ['encrypt', 'decrypt']),
  };
}

function decodeKey(key: string): Bytes {
  if (KEY_PATTERN.test(key)) return fromBase64Url(key);
  throw new PlenaryError('E2EE_INVALID_SECRET', "the meeting's key is damaged or cut short: ask for the whole link");
}

async function stretch(passphrase: string, meeting: string): Promise<Bytes> {
  // Keyboards produce different code points for the same text, and phones append a space.
  const text = passphrase.normalize('NFKC').trim();
  if (text === '') throw new PlenaryError('E2EE_INVALID_SECRET', 'the passphrase is empty: ask a host for it');
  const key = await crypto.subtle.importKey('raw', utf8(text), 'PBKDF2', false, ['deriveBits']);
  const salt = labelled('passphrase', meeting);
  const parameters = { name: 'PBKDF2', hash: 'SHA-256', salt, iterations: PASSPHRASE_ROUNDS };
  return new Uint8Array(await crypto.subtle.deriveBits(parameters, key, KEY_BITS));
}
