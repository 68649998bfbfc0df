// The values of the scheduling form, and their conversion from and to the fields of a meeting.
import type {
  Invitee,
  MeetingDefaults,
  MeetingPlan,
  PermissionName,
  PlannedMeeting,
  Recipient,
  WebinarSettings,
  BreakoutPermissions,
} from '@plenary/client';

import { instantOf, isComplete, wallClock } from '../../portal/wall-clock';
import { knownZone } from '../../text/time';
import { deniedIn, kindOf, PERMISSIONS } from '../moderation/presets';
import { isPlatformRoom, type Obstacle, obstacleOf } from '../telephone/dial-in';
import { defaultsOf, webinarOf } from './kinds';
import { type Repeat, repeatOf, ruleOf, type Start } from './repeat';

export const FEATURES = [
  'audio_enabled',
  'video_enabled',
  'screen_sharing_enabled',
  'chat_enabled',
  'whiteboard_enabled',
  'questions_enabled',
  'breakout_rooms_enabled',
] as const;

export type WaitingRoom = 'off' | 'uninvited' | 'everyone';
export type Recording = 'off' | 'allowed' | 'automatic';

export interface Form {
  title: string;
  description: string;
  location: string;
  /** The date and the time are empty if the meeting has no planned start. */
  start: Start;
  /** `null` if the meeting has no planned end. */
  minutes: number | null;
  /** A string is a rule that the form can't edit, and keeps as it is. */
  repeat: Repeat | string | null;
  people: Invitee[];
  /** A new password. An empty text keeps the current one. */
  password: string;
  removesPassword: boolean;
  allowsGuests: boolean;
  /** Whether the host wants callers. Undefined if the server has no telephone number. */
  telephone: boolean | undefined;
  isPlatformRoom: boolean;
  waitingRoom: WaitingRoom;
  /** The participant limit; `null` while its field is empty. */
  limit: number | null;
  /** The permissions that attendees lack. */
  denied: PermissionName[];
  /** What attendees may do in breakout rooms, even if it is denied. */
  inGroups: BreakoutPermissions;
  webinar: WebinarSettings;
  e2ee: boolean;
  recording: Recording;
  privateChat: MeetingDefaults['private_chat'];
  chatHistory: MeetingDefaults['chat_history'];
  recordingAccess: MeetingDefaults['recording_access'];
  features: Record<(typeof FEATURES)[number], boolean>;
  /** The data that applications store with the meeting. The form adds the time zone, which emails then use. */
  metadata: Record<string, unknown>;
}

const MINUTE_MS = 60_000;
const HALF_HOUR_MS = 30 * MINUTE_MS;

/** What applies without a policy. Responses leave out the chat's settings while a meeting has these values. */
const OPEN: MeetingDefaults = {
  guests_allowed: true,
  waiting_room_enabled: true,
  recording_enabled: true,
  private_chat: 'everyone',
  chat_history: 'visible',
  recording_access: 'download',
};

/** A meeting at the next full or half hour. If guests can join it, they have to ask. */
export function newForm(now: Date, zone: string, defaults = OPEN): Form {
  const start = (Math.floor(now.getTime() / HALF_HOUR_MS) + 1) * HALF_HOUR_MS;
  return {
    title: '',
    description: '',
    location: '',
    start: { ...wallClock(start, zone), zone },
    minutes: 60,
    repeat: null,
    people: [],
    password: '',
    removesPassword: false,
    allowsGuests: defaults.guests_allowed,
    telephone: defaults.telephone_enabled,
    isPlatformRoom: false,
    waitingRoom: defaults.waiting_room_enabled || defaults.guests_allowed ? 'uninvited' : 'off',
    ...defaultsOf(defaults),
    inGroups: { draw: true, share_screen: true },
    webinar: webinarOf(kindOf(defaultsOf(defaults).denied)),
    e2ee: false,
    recording: defaults.recording_enabled ? 'allowed' : 'off',
    privateChat: defaults.private_chat,
    chatHistory: defaults.chat_history,
    recordingAccess: defaults.recording_access,
    metadata: {},
    features: Object.fromEntries(FEATURES.map((name) => [name, true])) as Form['features'],
  };
}

/** Responses report the time of creation in place of a missing start time. */
export function hasStart(meeting: PlannedMeeting): boolean {
  return meeting.meeting_start_time !== meeting.created_at;
}

/** The planned duration in milliseconds; 0 if there is none. */
export function lengthOf(meeting: PlannedMeeting): number {
  const { meeting_start_time: start, meeting_end_time: end } = meeting;
  return end === null || !hasStart(meeting) ? 0 : Date.parse(end) - Date.parse(start);
}

/** The start in the meeting's own time zone, or in the reader's if it has none. */
export function startOf(meeting: PlannedMeeting, readersZone: string): Start {
  const { timezone }: Record<string, unknown> = { ...meeting.meeting_meta_data };
  const stored = typeof timezone === 'string' ? knownZone(timezone) : '';
  const zone = meeting.recurrence?.timezone ?? (stored || readersZone);
  return { ...(hasStart(meeting) ? wallClock(meeting.meeting_start_time, zone) : { date: '', time: '' }), zone };
}

export function waitingRoomOf(meeting: PlannedMeeting): WaitingRoom {
  return meeting.require_host_approval ? 'everyone' : meeting.waiting_room_enabled ? 'uninvited' : 'off';
}

export function recordingOf({ features, recording_config: config }: PlannedMeeting): Recording {
  return !features.recording_enabled ? 'off' : config.auto_record ? 'automatic' : 'allowed';
}

export function formOf(meeting: PlannedMeeting, people: Invitee[], readersZone: string): Form {
  const start = startOf(meeting, readersZone);
  const rule = meeting.recurrence?.rrule;
  return {
    title: meeting.meeting_name,
    description: meeting.meeting_description,
    location: meeting.meeting_location,
    start,
    minutes: Math.ceil(lengthOf(meeting) / MINUTE_MS) || null,
    repeat: rule === undefined ? null : (repeatOf(rule, start) ?? rule),
    people,
    password: '',
    removesPassword: false,
    allowsGuests: meeting.guests_allowed,
    telephone: meeting.telephone_enabled,
    isPlatformRoom: isPlatformRoom(meeting),
    waitingRoom: waitingRoomOf(meeting),
    limit: meeting.max_participants,
    denied: deniedIn(meeting.attendee_permissions),
    inGroups: meeting.breakout_permissions ?? { draw: false, share_screen: false },
    webinar: meeting.webinar ?? webinarOf('meeting'),
    e2ee: meeting.e2ee,
    recording: recordingOf(meeting),
    privateChat: meeting.private_chat ?? OPEN.private_chat,
    chatHistory: meeting.chat_history ?? OPEN.chat_history,
    recordingAccess: meeting.recording_access ?? 'tracks',
    metadata: { ...meeting.meeting_meta_data },
    features: Object.fromEntries(FEATURES.map((name) => [name, meeting.features[name] !== false])) as Form['features'],
  };
}

/** The start and the end as instants. The duration is elapsed time, even if the clocks change in between. */
export function timesOf({ start, minutes }: Form): { from: Date; to: Date | null } | undefined {
  if (!isComplete(start)) return undefined;
  const from = instantOf(start, start.zone);
  return { from, to: minutes === null ? null : new Date(from.getTime() + minutes * MINUTE_MS) };
}

/** The setting that keeps callers out, if any. */
export function telephoneObstacle({ allowsGuests, isPlatformRoom, e2ee, webinar }: Form): Obstacle | undefined {
  const needsRegistration = webinar.registration !== 'off';
  return obstacleOf({ admitsGuests: allowsGuests || isPlatformRoom, isEncrypted: e2ee, needsRegistration });
}

const admitsCallers = (form: Form): boolean => form.telephone === true && telephoneObstacle(form) === undefined;

export function planOf(form: Form): MeetingPlan & { meeting_name: string } {
  const { repeat, start, people } = form;
  const times = timesOf(form);
  const rrule = repeat === null || typeof repeat === 'string' ? repeat : ruleOf(repeat, start);
  return {
    meeting_name: form.title.trim(),
    meeting_description: form.description,
    meeting_location: form.location,
    meeting_start_time: times?.from.toISOString() ?? null,
    meeting_end_time: times?.to?.toISOString() ?? null,
    meeting_meta_data: { ...form.metadata, timezone: start.zone },
    recurrence: rrule === null ? null : { rrule, timezone: start.zone },
    ...((form.removesPassword || form.password !== '') && {
      meeting_password: form.removesPassword ? null : form.password,
    }),
    guests_allowed: form.allowsGuests,
    ...(form.telephone !== undefined && { telephone_enabled: admitsCallers(form) }),
    waiting_room_enabled: form.waitingRoom !== 'off',
    require_host_approval: form.waitingRoom === 'everyone',
    ...(form.limit !== null && { max_participants: form.limit }),
    attendee_permissions: Object.fromEntries(PERMISSIONS.map((name) => [name, !form.denied.includes(name)])),
    breakout_permissions: { ...form.inGroups },
    webinar: { ...form.webinar },
    e2ee: form.e2ee,
    private_chat: form.privateChat,
    chat_history: form.chatHistory,
    recording_access: form.recordingAccess,
    features: { ...form.features, recording_enabled: form.recording !== 'off' },
    recording_config: { auto_record: form.recording === 'automatic' && !form.e2ee },
    participants: people.map(({ id }) => id),
    co_hosts: people.filter(({ role }) => role === 'co_host').map(({ id }) => id),
    presenters: people.filter(({ role }) => role === 'presenter').map(({ id }) => id),
  };
}

/** Only the fields that the user has changed, so that saving never rewrites what the form shows approximately. */
export function changesOf(form: Form, before: Form): MeetingPlan {
  const old = planOf(before);
  const changes = changedFields(planOf(form), old);
  // Saving must not undo what a host has changed in the call meanwhile.
  if (changes.attendee_permissions)
    changes.attendee_permissions = changedFields(changes.attendee_permissions, old.attendee_permissions);
  if (changes.webinar) changes.webinar = changedFields(changes.webinar, old.webinar);
  // The meeting may have had the setting on, although an obstacle kept callers out.
  if (form.telephone !== before.telephone) changes.telephone_enabled = admitsCallers(form);
  return changes;
}

function changedFields<Fields extends object>(fields: Fields, before: Fields | undefined): Partial<Fields> {
  const old: Record<string, unknown> = { ...before };
  const isChanged = ([name, value]: [string, unknown]): boolean => JSON.stringify(value) !== JSON.stringify(old[name]);
  return Object.fromEntries(Object.entries(fields).filter(isChanged)) as Partial<Fields>;
}

export function isSamePerson(one: Pick<Invitee, 'id' | 'email'>, other: Pick<Invitee, 'id' | 'email'>): boolean {
  return one.id === other.id || (one.email !== null && one.email.toLowerCase() === other.email?.toLowerCase());
}

/** The people who still need an invitation. */
export function newcomers(people: Invitee[], invited: Invitee[]): Recipient[] {
  return people
    .filter((one) => !invited.some((other) => isSamePerson(one, other)))
    .map(({ id, email, name }) => (id === email ? { email, name } : { user_id: id }));
}

export function labelOf({ id, name, email }: Pick<Invitee, 'id' | 'name' | 'email'>): string {
  return name === '' ? (email ?? id) : name;
}

export function moderates(role: Invitee['role']): boolean {
  return role === 'host' || role === 'co_host';
}
