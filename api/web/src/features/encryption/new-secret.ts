// The secret that a host chooses, and the one that a participant enters.
import { createMeetingKey, type MeetingSecret } from '@plenary/client';

import { codeIn, meetingIdIn } from '../../rest/link';
import { isDamaged, keyIn } from '../../storage/secrets';

export interface SecretChoice {
  kind: 'key' | 'passphrase';
  passphrase: string;
}

/** The server sees enough to test guesses offline, so a passphrase must be much longer than a password. */
export const MIN_PASSPHRASE = 20;
const MIN_DIFFERENT_CHARACTERS = 10;

/** 32 characters, without the ones that are easily confused. */
const ALPHABET = 'abcdefghijkmnpqrstuvwxyz23456789';

export function newChoice(): SecretChoice {
  return { kind: 'key', passphrase: randomPassphrase() };
}

/** Five groups of four characters, which is 100 bits. */
function randomPassphrase(): string {
  const group = (): string =>
    Array.from(crypto.getRandomValues(new Uint8Array(4)), (byte) => ALPHABET[byte % ALPHABET.length]).join('');
  return Array.from({ length: 5 }, group).join('-');
}

export function isStrong(passphrase: string): boolean {
  const characters = Array.from(passphrase.trim());
  return characters.length >= MIN_PASSPHRASE && new Set(characters).size >= MIN_DIFFERENT_CHARACTERS;
}

export function secretOf({ kind, passphrase }: SecretChoice): MeetingSecret {
  return kind === 'key' ? { key: createMeetingKey() } : { passphrase: passphrase.trim() };
}

export type EntryProblem = 'damaged' | 'noKey' | 'otherMeeting';

/** Reads a pasted link or a typed passphrase. `code` is the meeting's short code, if it is known. */
export function readSecret(entered: string, meeting: string, code: string | undefined): MeetingSecret | EntryProblem {
  const isLink = entered.includes('/m/');
  const linkedCode = codeIn(entered);
  const isThisMeeting =
    linkedCode === undefined ? meetingIdIn(entered) === meeting : linkedCode === (code ?? linkedCode);
  if (isLink && !isThisMeeting) return 'otherMeeting';
  const key = keyIn(entered);
  if (key !== undefined) return isDamaged({ key }) ? 'damaged' : { key };
  return isLink ? 'noKey' : { passphrase: entered.trim() };
}
