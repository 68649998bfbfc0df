// The code that participants compare to make sure that nobody stands between them.
import { labelled } from './bytes';

/**
 * 40 digits are 133 bits. An attacker in the middle chooses a key on each side, so a collision is enough for them, and
 * takes about 2^66 hashes.
 */
const GROUPS = 8;
const GROUP_DIGITS = 5;

/** `members` has the participant id and the public key of everyone who shares media keys, including ourselves. */
export async function verificationCode(meeting: string, members: readonly [string, string][]): Promise<string> {
  const sorted = [...members].sort(([one], [other]) => (one < other ? -1 : 1));
  const hash = new DataView(await crypto.subtle.digest('SHA-512', labelled('code', meeting, ...sorted.flat())));
  const group = (_: unknown, index: number): string =>
    String(hash.getBigUint64(8 * index) % 10n ** BigInt(GROUP_DIGITS)).padStart(GROUP_DIGITS, '0');
  return Array.from({ length: GROUPS }, group).join(' ');
}
