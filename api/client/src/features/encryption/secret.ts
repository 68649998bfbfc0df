// The secret that the participants of an encrypted meeting share. No node ever gets it.
import { randomBytes, toBase64Url } from './bytes';

/** A key from `createMeetingKey`, or a passphrase. */
export type MeetingSecret = { key: string } | { passphrase: string };

const KEY_BYTES = 32;

/** Creates a random key, to be added to a meeting's link as `#key=KEY`. */
export function createMeetingKey(): string {
  return toBase64Url(randomBytes(KEY_BYTES));
}

/** Whether this browser can encrypt audio and video end to end. */
export function canEncrypt(): boolean {
  // Firefox has had transforms since version 117, but can restrict the codecs only since 128.
  const canChooseCodecs = 'RTCRtpTransceiver' in globalThis && 'setCodecPreferences' in RTCRtpTransceiver.prototype;
  return hasWebCrypto() && 'RTCRtpScriptTransform' in globalThis && canChooseCodecs;
}

/** Browsers offer WebCrypto only on HTTPS and on localhost. */
export function hasWebCrypto(): boolean {
  return (globalThis.crypto as Partial<Crypto> | undefined)?.subtle !== undefined;
}

/** The key in a link's fragment. A damaged key counts too, so that the join fails instead of sending clear media. */
export function secretInLink(link: string): MeetingSecret | undefined {
  const key = new URLSearchParams(/#(.*)/u.exec(link)?.[1]).get('key');
  return key === null ? undefined : { key };
}
