// The kinds of meeting. Each is only a preset of the attendee permissions: the server stores no kind. Pure.
import type { PermissionName } from '@plenary/client';

export const KINDS = ['meeting', 'lecture', 'webinar'] as const;
export type Kind = (typeof KINDS)[number];

/** In the order of their switches. */
export const PERMISSIONS: readonly PermissionName[] = [
  'unmute',
  'camera',
  'share_screen',
  'chat',
  'share_files',
  'ask',
  'ask_anonymously',
  'react',
  'rename',
  'draw',
  'edit_notes',
  'see_attendees',
  'join_unmuted',
];

export const DENIED: Record<Kind, readonly PermissionName[]> = {
  meeting: [],
  lecture: ['unmute', 'share_screen', 'share_files', 'rename', 'draw', 'join_unmuted'],
  webinar: PERMISSIONS.filter((permission) => !['ask', 'ask_anonymously', 'react', 'edit_notes'].includes(permission)),
};

/** Any set of permissions is of some kind, so that changing one of them never leaves a meeting without a kind. */
export function kindOf(denied: readonly PermissionName[]): Kind {
  return denied.includes('see_attendees') ? 'webinar' : denied.includes('unmute') ? 'lecture' : 'meeting';
}

/** Reads `attendee_permissions` of a meeting or a policy, which can leave out what is allowed. */
export function deniedIn(permissions: Partial<Record<PermissionName, boolean | null>> | undefined): PermissionName[] {
  return PERMISSIONS.filter((permission) => permissions?.[permission] === false);
}

export function withPermission(
  denied: readonly PermissionName[],
  permission: PermissionName,
  isGranted: boolean,
): PermissionName[] {
  return PERMISSIONS.filter((one) => (one === permission ? !isGranted : denied.includes(one)));
}
