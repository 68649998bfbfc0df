// The wire format of key messages: `MAC.JSON`. The MAC shows that the sender has the meeting's secret. A media key in
// the JSON is also sealed for its receiver, with HPKE (RFC 9180) in the mode auth_psk.
// The format is described in `api/adr/0012-key-exchange.md`.
import { Aes128Gcm, CipherSuite, DhkemP256HkdfSha256, HkdfSha256 } from '@hpke/core';

import { fromBase64Url, labelled, toBase64Url, type Bytes } from './bytes';
import type { Endpoint, KeyMessage } from './key-exchange';
import type { MeetingKeys } from './meeting-keys';
import { BASE_KEY_BYTES } from './sframe';

const SUITE = new CipherSuite({ kem: new DhkemP256HkdfSha256(), kdf: new HkdfSha256(), aead: new Aes128Gcm() });

type MediaKey = Extract<KeyMessage, { type: 'key' }>;
type SealedKey = Omit<MediaKey, 'baseKey'> & { enc: string; ciphertext: string };
type Body = Exclude<KeyMessage, MediaKey> | SealedKey;

export class Envelopes {
  private constructor(
    private readonly keys: MeetingKeys,
    private readonly keyPair: CryptoKeyPair,
    /** The uncompressed point, in base64url. */
    readonly publicKey: string,
  ) {}

  /** Generates a key pair, which is never stored. */
  static async create(keys: MeetingKeys): Promise<Envelopes> {
    const keyPair = await SUITE.kem.generateKeyPair();
    const publicKey = new Uint8Array(await SUITE.kem.serializePublicKey(keyPair.publicKey));
    return new Envelopes(keys, keyPair, toBase64Url(publicKey));
  }

  async seal(from: string, to: string, message: KeyMessage): Promise<string> {
    const json = JSON.stringify(message.type === 'key' ? await this.#sealKey(from, to, message) : message);
    const mac = await crypto.subtle.sign('HMAC', this.keys.mac, this.#signed(from, to, json));
    return `${toBase64Url(new Uint8Array(mac))}.${json}`;
  }

  /**
   * Returns `foreign` if the message is not from someone with our secret. Returns `unusable` if it is, but is malformed
   * or was sealed for an earlier page load.
   */
  async open(from: string, to: string, data: string): Promise<KeyMessage | 'foreign' | 'unusable'> {
    const [, mac, json = ''] = /^([\w-]{43})\.(.*)$/su.exec(data) ?? [];
    const signed = this.#signed(from, to, json);
    if (mac === undefined || !(await crypto.subtle.verify('HMAC', this.keys.mac, fromBase64Url(mac), signed)))
      return 'foreign';
    try {
      const body = JSON.parse(json) as Body;
      if (!(await isWellFormed(body))) return 'unusable';
      return body.type === 'key' ? await this.#openKey(from, to, body) : body;
    } catch {
      return 'unusable';
    }
  }

  #signed(from: string, to: string, json: string): Bytes {
    return labelled('message', this.keys.meeting, from, to, json);
  }

  async #sealKey(from: string, to: string, { baseKey, ...key }: MediaKey): Promise<SealedKey> {
    const recipientPublicKey = await importPublicKey(key.receiver);
    const parameters = { recipientPublicKey, senderKey: this.keyPair, ...this.#schedule() };
    const { enc, ct } = await SUITE.seal(parameters, baseKey, this.#context(from, to, key));
    return { ...key, enc: toBase64Url(new Uint8Array(enc)), ciphertext: toBase64Url(new Uint8Array(ct)) };
  }

  async #openKey(from: string, to: string, { enc, ciphertext, ...key }: SealedKey): Promise<MediaKey | 'unusable'> {
    const senderPublicKey = await importPublicKey(key.sender);
    const parameters = { recipientKey: this.keyPair, senderPublicKey, enc: fromBase64Url(enc), ...this.#schedule() };
    const baseKey = new Uint8Array(
      await SUITE.open(parameters, fromBase64Url(ciphertext), this.#context(from, to, key)),
    );
    return baseKey.length === BASE_KEY_BYTES ? { ...key, baseKey } : 'unusable';
  }

  #schedule(): { info: Bytes; psk: { id: Bytes; key: Bytes } } {
    return { info: labelled('media key'), psk: { id: labelled('psk'), key: this.keys.psk } };
  }

  /** The associated data of a sealed key. HPKE itself binds both public keys. */
  #context(from: string, to: string, { sender, receiver, epoch }: Omit<MediaKey, 'baseKey'>): Bytes {
    return labelled('media key', this.keys.meeting, from, sender.visit, to, receiver.visit, epoch);
  }
}

function importPublicKey({ publicKey }: Endpoint): Promise<CryptoKey> {
  return SUITE.kem.deserializePublicKey(fromBase64Url(publicKey));
}

/**
 * Another participant's client may be faulty. Our replies repeat its values, so a value that is too long or no point on
 * the curve would spoil our messages to everyone. Throws if a field is missing or the point is invalid.
 */
async function isWellFormed(body: Body): Promise<boolean> {
  const isNonce = (value: unknown): boolean => typeof value === 'string' && /^[\w-]{22}$/u.test(value);
  const isEndpoint = ({ publicKey, visit }: Endpoint): boolean =>
    typeof publicKey === 'string' && /^[\w-]{87}$/u.test(publicKey) && isNonce(visit);
  if (!isEndpoint(body.sender)) return false;
  if (body.type !== 'hello')
    return ['key', 'ack'].includes(body.type) && isEndpoint(body.receiver) && Number.isSafeInteger(body.epoch);
  await importPublicKey(body.sender);
  return body.challenge === undefined || isNonce(body.challenge);
}
