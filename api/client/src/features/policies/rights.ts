// What a tenant's policy allows the user. Pure.
import type { Right } from '../../rest/generated';

/**
 * `policy` is that of the current user, or of a meeting's settings. Without one, everything is allowed, except that
 * guests can't stream. Pass `meeting.me` as `user` to take that into account.
 */
export function hasRight(
  policy: { rights: readonly string[] } | undefined,
  right: Right,
  user?: { unverified?: boolean },
): boolean {
  return policy?.rights.includes(right) ?? (right !== 'stream' || user?.unverified !== true);
}
