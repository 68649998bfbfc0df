// Explains why an action is denied: a host's restriction, or a disabled meeting feature. Pure.
import {
  canModerate,
  isPermitted,
  type FeatureName,
  type MeetingSettings,
  type Member,
  type PermissionName,
} from '@plenary/client';

import { missingText, permissionsText } from './en';

/** An action in a meeting. `raise_hand` needs no permission, but the meeting can disable it. */
export type Ability =
  Exclude<PermissionName, 'join_unmuted' | 'see_attendees' | 'ask_anonymously' | 'edit_notes'> | 'raise_hand';

/** The meeting feature that each action requires, even for hosts. */
const FEATURES = {
  unmute: 'audio',
  camera: 'video',
  share_screen: 'screen_sharing',
  chat: 'chat',
  share_files: 'chat',
  draw: 'whiteboard',
} as const satisfies Partial<Record<Ability, FeatureName>>;

/** Returns the reason why an action is denied, or undefined if it is allowed. */
export function denialOf(ability: Ability, settings: MeetingSettings, member: Member | undefined): string | undefined {
  if (ability === 'raise_hand') return settings.disabled.includes('hand_raise') ? permissionsText.noHands : undefined;
  const feature = ability in FEATURES ? FEATURES[ability as keyof typeof FEATURES] : undefined;
  if (feature !== undefined && settings.disabled.includes(feature)) return missingText[feature];
  return isPermitted(ability, settings, member) ? undefined : permissionsText.denied[ability];
}

/** Whether two participants may exchange private messages. A caller can't read any. */
export function allowsPrivateChat(settings: MeetingSettings, one: Member | undefined, other: Member): boolean {
  if (other.telephone === true) return false;
  return settings.private_chat_limited !== true || canModerate(one) || canModerate(other);
}
