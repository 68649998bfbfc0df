// The roles of participants, and their changes. Pure.
import type { FeatureName, MeetingSettings, Member, PermissionName, SourceName } from '../../protocol/messages';
import type { Participants } from '../participants/roster';

/** Whether the participant is host or co-host. */
export function canModerate(member: Member | undefined): boolean {
  return member?.role === 'host' || member?.role === 'co_host';
}

/** The settings of an unlocked meeting with all permissions granted. */
export const OPEN_SETTINGS: MeetingSettings = { locked: false, waiting_room: false, denied: [], disabled: [] };

/** The meeting feature that each permission requires. */
const FEATURES: Partial<Record<PermissionName, FeatureName>> = {
  share_screen: 'screen_sharing',
  chat: 'chat',
  unmute: 'audio',
  camera: 'video',
};

/** Whether the meeting's settings give a participant a permission. For viewers, `member` is undefined. */
export function isPermitted(
  permission: PermissionName,
  settings: MeetingSettings,
  member: Member | undefined,
): boolean {
  const feature = FEATURES[permission];
  if (feature !== undefined && settings.disabled.includes(feature)) return false;
  if (!settings.denied.includes(permission)) return true;
  if (member?.breakout_room !== undefined && settings.in_breakout_rooms?.includes(permission) === true) return true;
  return member !== undefined && (member.role !== 'attendee' || isExempt(member, permission));
}

/** Whether an attendee has a permission that the others lack: on stage, at a host's request, or in a breakout room. */
function isExempt(member: Member, permission: PermissionName): boolean {
  if (member.stage === 'accepted' && ['unmute', 'camera', 'join_unmuted'].includes(permission)) return true;
  if (permission === 'camera') return member.may_use_camera === true;
  return permission === 'unmute' && (member.may_unmute === true || member.breakout_room !== undefined);
}

/** The meeting feature that each source requires. */
const SOURCE_FEATURES: Record<SourceName, FeatureName> = {
  microphone: 'audio',
  camera: 'video',
  screen: 'screen_sharing',
  screen_audio: 'screen_sharing',
};

/** Whether the meeting's features allow this source. */
export function hasSource(source: SourceName, settings: MeetingSettings): boolean {
  return !settings.disabled.includes(SOURCE_FEATURES[source]);
}

export interface RoleChange {
  member: Member;
  /** The new role. `acting_host`: stands in for an absent host. `returned`: stops doing so, as a host is back. */
  now: 'host' | 'co_host' | 'acting_host' | 'returned' | 'none';
}

/** The role changes to announce to everyone. A newcomer's initial role is not a change. */
export function roleChanges(before: Participants, now: Participants): RoleChange[] {
  return [...now.values()].flatMap((member) => {
    const old = before.get(member.id);
    const change = old === undefined ? undefined : changeOf(old, member);
    return change === undefined ? [] : [{ member, now: change }];
  });
}

function changeOf(old: Member, member: Member): RoleChange['now'] | undefined {
  const [acted, acts] = [old.acting_host === true, member.acting_host === true];
  if (acts) return acted ? undefined : 'acting_host';
  if (member.role === 'host') return old.role === 'host' ? undefined : 'host';
  if (acted) return 'returned';
  if (member.role === old.role) return undefined;
  if (member.role === 'co_host') return 'co_host';
  return canModerate(old) ? 'none' : undefined;
}
