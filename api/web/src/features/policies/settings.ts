// The meeting settings that a policy can lock, and the values that a lock leaves to hosts. Pure.
import type { LockableSetting, MeetingDefaults, OwnPolicy } from '@plenary/client';

import { PERMISSIONS } from '../moderation/presets';
import { policiesText } from './en-portal';

/** The settings whose value is one of a few. */
type Choice = Exclude<LockableSetting, 'max_participants' | `attendee_permissions.${string}`>;
type Value = MeetingDefaults[Choice];

/** The values of each setting, loosest first. */
export const VALUES: { [Setting in Choice]: readonly MeetingDefaults[Setting][] } = {
  guests_allowed: [true, false],
  waiting_room_enabled: [false, true],
  private_chat: ['everyone', 'hosts'],
  chat_history: ['visible', 'hidden'],
  recording_enabled: [true, false],
  recording_access: ['tracks', 'download', 'play', 'hosts'],
};

export const SETTINGS = Object.keys(VALUES) as Choice[];

const LOCKS: readonly LockableSetting[] = [
  ...SETTINGS,
  'max_participants',
  ...PERMISSIONS.map((name) => `attendee_permissions.${name}` as const),
];

export function withLock(
  locked: readonly LockableSetting[],
  setting: LockableSetting,
  isLocked: boolean,
): LockableSetting[] {
  return LOCKS.filter((one) => (one === setting ? isLocked : locked.includes(one)));
}

export function permits(policy: OwnPolicy | undefined, setting: Choice, value: Value): boolean {
  if (!policy?.locked.includes(setting)) return true;
  const values: readonly Value[] = VALUES[setting];
  return values.indexOf(value) >= values.indexOf(policy.meeting_defaults[setting]);
}

export function labelOf(setting: Choice, value: Value): string {
  const labels: Partial<Record<string, string>> = policiesText.meetings.settings[setting].values;
  return labels[String(value)] ?? String(value);
}

/** The label and the options of a setting's field. */
export function choiceOf<Setting extends Choice>(
  policy: OwnPolicy | undefined,
  setting: Setting,
): { label: string; options: { value: MeetingDefaults[Setting]; label: string; isPermitted: boolean }[] } {
  const values: readonly MeetingDefaults[Setting][] = VALUES[setting];
  return {
    label: policiesText.meetings.settings[setting].name,
    options: values.map((value) => ({
      value,
      label: labelOf(setting, value),
      isPermitted: permits(policy, setting, value),
    })),
  };
}
