// The bounds of a meeting's participant limit. Pure.

const HIGHEST = 100_000;
/** With end-to-end encryption, everyone exchanges keys with everyone. */
const HIGHEST_ENCRYPTED = 200;

/** The highest limit that the server accepts. `locked` is the limit that a policy has locked. */
export function highestLimit({ locked = HIGHEST, isEncrypted = false }: Bounds = {}): number {
  return Math.min(locked, isEncrypted ? HIGHEST_ENCRYPTED : HIGHEST);
}

interface Bounds {
  locked?: number | undefined;
  isEncrypted?: boolean;
}
