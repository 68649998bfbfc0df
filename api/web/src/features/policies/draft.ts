// The changes that the administration page makes to a policy. Pure.
import type { MeetingDefaults, PermissionName, Policy, PolicyDetails, Right } from '@plenary/client';

import { PERMISSIONS } from '../moderation/presets';

export const PRESETS = ['open', 'school', 'confidential'] as const;
export const PERIODS = ['meeting_days', 'occurrence_days', 'recording_days'] as const;
export const RIGHTS: readonly Right[] = [
  'host',
  'create_meetings',
  'personal_room',
  'invite_outsiders',
  'admit_guests',
  'admit_callers',
  'record',
  'share_publicly',
  'encrypt',
  'stream',
  'search_users',
  'erase_self',
  'rename_self',
];

export type Preset = (typeof PRESETS)[number];

const NEED_HOST: readonly Right[] = ['create_meetings', 'personal_room'];

/** The rights that a policy denies by name, or by leaving them out of a complete list. */
const OF_ACCOUNTS: readonly Right[] = ['search_users', 'erase_self', 'rename_self'];

/** The rights that a policy denies only by name. The server's lists never have them. */
const UNLISTED: readonly Right[] = ['admit_callers'];

/** The rights that everyone has unless they are denied. */
const OPT_OUT = [...OF_ACCOUNTS, ...UNLISTED];

/** The same rules with all rights in the lists, which is the form that the page edits. */
export function explicit({ denied_rights: denials, ...policy }: Policy): Policy {
  const granted = (listed: readonly Right[], denied: readonly Right[] = []): Right[] => {
    const isComplete = policy.lists_account_rights && (!denials || OF_ACCOUNTS.some((one) => listed.includes(one)));
    const implied = isComplete ? UNLISTED : OPT_OUT;
    return RIGHTS.filter((one) => listed.includes(one) || (implied.includes(one) && !denied.includes(one)));
  };
  return {
    ...policy,
    roles: policy.roles.map(({ role, rights, denied_rights: denied }) => ({ role, rights: granted(rights, denied) })),
    other_roles: granted(policy.other_roles, denials?.other_roles),
    guests: granted(policy.guests, denials?.guests),
    lists_account_rights: true,
  };
}

/** Names what an `explicit` policy denies, so that programs which don't know these rights can edit it afterwards. */
export function withDenials(policy: Policy): Policy {
  const missing = (listed: readonly Right[]): Right[] => OPT_OUT.filter((one) => !listed.includes(one));
  const listable = (rights: readonly Right[]): Right[] => rights.filter((one) => !UNLISTED.includes(one));
  return {
    ...policy,
    roles: policy.roles.map(({ role, rights }) => ({ role, rights: listable(rights), denied_rights: missing(rights) })),
    other_roles: listable(policy.other_roles),
    guests: listable(policy.guests),
    denied_rights: { other_roles: missing(policy.other_roles), guests: missing(policy.guests) },
  };
}

/** Grants or withdraws a right, together with those that it needs or that need it. */
export function withRight(rights: readonly Right[], right: Right, isGranted: boolean): Right[] {
  if (!isGranted) return rights.filter((one) => one !== right && !(right === 'host' && NEED_HOST.includes(one)));
  return RIGHTS.filter((one) => rights.includes(one) || one === right || (one === 'host' && NEED_HOST.includes(right)));
}

/** A preset, with the parts of a policy that no preset decides. */
export function withPreset({ domains, retention }: Policy, preset: Policy): Policy {
  return structuredClone({ ...explicit(preset), domains: [...domains], retention: { ...retention } });
}

/** Responses have these permissions only while they are denied. */
const OPTIONAL: readonly PermissionName[] = [
  'camera',
  'join_unmuted',
  'see_attendees',
  'ask',
  'ask_anonymously',
  'edit_notes',
];

/** Sets the attendee permissions. Like `withLimit`, it omits what the server omits, since `isSame` compares fields. */
export function withDenied(defaults: MeetingDefaults, denied: readonly PermissionName[]): MeetingDefaults {
  const listed = PERMISSIONS.filter((name) => denied.includes(name) || !OPTIONAL.includes(name));
  const permissions = Object.fromEntries(listed.map((name) => [name, !denied.includes(name)]));
  return withField(defaults, 'attendee_permissions', denied.length === 0 ? null : permissions);
}

export function withLimit(defaults: MeetingDefaults, limit: number | null): MeetingDefaults {
  return withField(defaults, 'max_participants', limit);
}

export function withTelephone(defaults: MeetingDefaults, isEnabled: boolean): MeetingDefaults {
  return withField(defaults, 'telephone_enabled', isEnabled || null);
}

/** `null` removes the field. */
function withField(defaults: MeetingDefaults, name: keyof MeetingDefaults, value: unknown): MeetingDefaults {
  const fields = Object.entries({ ...defaults, [name]: value }).filter(([, one]) => one !== null);
  return Object.fromEntries(fields) as unknown as MeetingDefaults;
}

/** The same text for equal values, whatever the order of their fields and lists. */
function canonical(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  const parts = Array.isArray(value)
    ? value.map(canonical)
    : Object.entries(value).map(([name, one]) => `${name}:${canonical(one)}`);
  return `(${parts.sort().join()})`;
}

export function isSame(one: Policy, other: Policy): boolean {
  return canonical(one) === canonical(other);
}

export function presetOf(policy: Policy, presets: PolicyDetails['presets']): Preset | undefined {
  return PRESETS.find((name) => isSame(policy, withPreset(policy, presets[name])));
}

export function shortensRetention(policy: Policy, before: Policy): boolean {
  return PERIODS.some((name) => (policy.retention[name] ?? Infinity) < (before.retention[name] ?? Infinity));
}

/** The rights whose loss changes existing meetings and links for good. */
const LASTING: readonly Right[] = ['host', 'admit_guests', 'admit_callers', 'record', 'share_publicly', 'stream'];

export interface Loss {
  who: PolicyDetails['known_roles'][number] | 'others' | 'guests';
  rights: Right[];
}

/** Who loses such rights. `others` also stands for users who have no role, or have not signed in yet. */
export function lossesOf(policy: Policy, before: Policy, knownRoles: PolicyDetails['known_roles']): Loss[] {
  const rightsIn = ({ roles, other_roles: others, guests }: Policy, who: Loss['who']): readonly Right[] => {
    if (typeof who === 'string') return who === 'guests' ? guests : others;
    return roles.find(({ role }) => role === who.role)?.rights ?? others;
  };
  const all = [...knownRoles, 'others' as const, 'guests' as const].map((who) => ({
    who,
    rights: LASTING.filter((right) => rightsIn(before, who).includes(right) && !rightsIn(policy, who).includes(right)),
  }));
  return all.filter(({ rights }) => rights.length > 0);
}

/** Why a role can't be added. `role` is in lower case. */
export function faultOfRole(role: string, policy: Policy): 'reserved' | 'listed' | undefined {
  if (['admin', 'administrator', 'guest'].includes(role)) return 'reserved';
  return policy.roles.some((one) => one.role === role) ? 'listed' : undefined;
}

/** Reads a list of domains. People also type them with an `@`, or paste a whole address. */
export function domainsIn(text: string): string[] {
  const entries = text.toLowerCase().split(/[\s,;]+/u);
  return [...new Set(entries.map((entry) => entry.slice(entry.lastIndexOf('@') + 1)).filter(Boolean))];
}
