// SFrame (RFC 9605) with the cipher suite AES_128_GCM_SHA256_128, on WebCrypto.
import { concat, utf8, type Bytes } from './bytes';

const CIPHER_SUITE = Uint8Array.of(0x00, 0x04);
export const BASE_KEY_BYTES = 16;
const KEY_BITS = 128;
const NONCE_BYTES = 12;
/** A header's first byte holds values below this one itself, and otherwise their length (§4.3). */
const EXTENDED = 8;

/** Both numbers are limited to 53 bits, which is more than our senders use. */
export interface Header {
  keyId: number;
  counter: number;
  /** In bytes. */
  length: number;
}

export class SFrameKey {
  private constructor(
    private readonly id: number,
    private readonly key: CryptoKey,
    private readonly salt: Bytes,
  ) {}

  /** §4.4.2. */
  static async derive(id: number, baseKey: Bytes): Promise<SFrameKey> {
    const { subtle } = crypto;
    const secret = await subtle.importKey('raw', baseKey, 'HKDF', false, ['deriveBits']);
    const expand = (label: string, bits: number): Promise<ArrayBuffer> => {
      const info = concat(utf8(`SFrame 1.0 Secret ${label} `), bigEndian(id, 8), CIPHER_SUITE);
      return subtle.deriveBits({ name: 'HKDF', hash: 'SHA-256', salt: new Uint8Array(), info }, secret, bits);
    };
    const key = await subtle.importKey('raw', await expand('key', KEY_BITS), 'AES-GCM', false, ['encrypt', 'decrypt']);
    return new SFrameKey(id, key, new Uint8Array(await expand('salt', NONCE_BYTES * 8)));
  }

  /** Returns the header and the ciphertext (§4.4.3). The caller must never repeat a counter. */
  async encrypt(counter: number, metadata: Bytes, plaintext: Bytes): Promise<Bytes> {
    const header = writeHeader(this.id, counter);
    const sealed = await crypto.subtle.encrypt(this.#parameters(counter, header, metadata), this.key, plaintext);
    return concat(header, new Uint8Array(sealed));
  }

  /** Returns the plaintext, or undefined if the frame is not authentic (§4.4.4). `frame` starts with the header. */
  async decrypt({ counter, length }: Header, metadata: Bytes, frame: Bytes): Promise<Bytes | undefined> {
    const parameters = this.#parameters(counter, frame.subarray(0, length), metadata);
    return crypto.subtle.decrypt(parameters, this.key, frame.subarray(length)).then(
      (plaintext) => new Uint8Array(plaintext),
      () => undefined,
    );
  }

  #parameters(counter: number, header: Bytes, metadata: Bytes): AesGcmParams {
    const iv = bigEndian(counter, NONCE_BYTES).map((byte, index) => byte ^ (this.salt[index] ?? 0));
    return { name: 'AES-GCM', iv, additionalData: concat(header, metadata) };
  }
}

/** Undefined if the frame does not start with a header. */
export function readHeader(frame: Bytes): Header | undefined {
  const [config = 0] = frame;
  let length = 1;
  const read = (bits: number): number => {
    if (bits < EXTENDED) return bits;
    const start = length;
    length += bits - EXTENDED + 1;
    return frame.subarray(start, length).reduce((value, byte) => value * 256 + byte, 0);
  };
  const [keyId, counter] = [read(config >> 4), read(config & 0x0f)];
  const isValid = length <= frame.length && Number.isSafeInteger(keyId) && Number.isSafeInteger(counter);
  return isValid ? { keyId, counter, length } : undefined;
}

function writeHeader(keyId: number, counter: number): Bytes {
  const [id, count] = [headerField(keyId), headerField(counter)];
  return concat(Uint8Array.of((id.bits << 4) | count.bits), id.bytes, count.bytes);
}

function headerField(value: number): { bits: number; bytes: Bytes } {
  if (value < EXTENDED) return { bits: value, bytes: new Uint8Array() };
  let length = 1;
  while (value >= 256 ** length) length++;
  return { bits: EXTENDED + length - 1, bytes: bigEndian(value, length) };
}

function bigEndian(value: number, length: number): Bytes {
  return Uint8Array.from({ length }, (_, index) => Math.floor(value / 256 ** (length - 1 - index)) % 256);
}
