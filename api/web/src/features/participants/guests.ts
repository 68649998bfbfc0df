// Marks guests and callers in plain text. Where a name can be truncated, use `GuestMark` instead.
import { text } from '../../text';

export function markedName(name: string, isGuest: boolean | undefined, isCaller?: boolean): string {
  if (isCaller === true) return `${name} (${text.profile.caller})`;
  return isGuest === true ? `${name} (${text.profile.guest})` : name;
}
