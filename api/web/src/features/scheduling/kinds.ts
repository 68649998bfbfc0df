// What the kind of a meeting fills into the form, within the policy. Pure.
import type { MeetingDefaults, OwnPolicy, PermissionName, WebinarSettings } from '@plenary/client';

import { highestLimit } from '../moderation/limit';
import { DENIED, deniedIn, type Kind, kindOf, KINDS, PERMISSIONS } from '../moderation/presets';
import { permits } from '../policies/settings';
import type { Form, WaitingRoom } from './form';

const LIMITS: Record<Kind, number> = { meeting: 100, lecture: 1000, webinar: 10_000 };

/** The permissions that decide the kind. A mere default must not make one kind into another. */
const DECISIVE: readonly PermissionName[] = ['unmute', 'see_attendees'];

/** The permissions and the limit with which a new meeting starts. */
export function defaultsOf(defaults: MeetingDefaults): Pick<Form, 'denied' | 'limit'> {
  const denied = deniedIn(defaults.attendee_permissions);
  return { denied, limit: defaults.max_participants ?? LIMITS[kindOf(denied)] };
}

/** Registration is never preset, since it changes who can join. */
export function webinarOf(kind: Kind): WebinarSettings {
  const isOn = kind === 'webinar';
  return { review_questions: isOn, presenters_answer: isOn, backstage: isOn, registration: 'off' };
}

export function ceilingOf(policy: OwnPolicy | undefined, isEncrypted: boolean): number {
  const locked = policy?.locked.includes('max_participants') ? policy.meeting_defaults.max_participants : undefined;
  return highestLimit({ locked: locked ?? undefined, isEncrypted });
}

/** Whether the policy leaves hosts this kind. */
export function permitsKind(policy: OwnPolicy | undefined, kind: Kind): boolean {
  return kindOf(deniedFor(kind, policy)) === kind;
}

/** The fields that change with the kind. `usual` is the waiting room to go back to after a webinar. */
export function withKind(form: Form, kind: Kind, policy: OwnPolicy | undefined, usual: WaitingRoom): Partial<Form> {
  const denied = deniedFor(kind, policy);
  const webinar = { ...webinarOf(kind), registration: form.webinar.registration };
  const changes = { denied, webinar, limit: limitAfter(form, { denied, e2ee: form.e2ee }, policy) };
  // Nobody can admit thousands one by one, and attendees of a webinar can't disturb it.
  if (kind === 'webinar' && permits(policy, 'waiting_room_enabled', false)) return { ...changes, waitingRoom: 'off' };
  return kindOf(form.denied) === 'webinar' && form.waitingRoom === 'off' ? { ...changes, waitingRoom: usual } : changes;
}

/** The fields that change with the encryption. */
export function withEncryption(form: Form, e2ee: boolean, policy: OwnPolicy | undefined): Partial<Form> {
  return { e2ee, limit: limitAfter(form, { denied: form.denied, e2ee }, policy) };
}

function deniedFor(kind: Kind, policy: OwnPolicy | undefined): PermissionName[] {
  const ofPolicy = deniedIn(policy?.meeting_defaults.attendee_permissions).filter(
    (one) => !DECISIVE.includes(one) || policy?.locked.includes(`attendee_permissions.${one}`),
  );
  return PERMISSIONS.filter((one) => DENIED[kind].includes(one) || ofPolicy.includes(one));
}

/** A limit that the form has proposed follows a change. One that someone has typed stays, as far as it can. */
function limitAfter(form: Form, next: Pick<Form, 'denied' | 'e2ee'>, policy: OwnPolicy | undefined): number {
  const isProposed = KINDS.some((kind) => proposedLimit(kind, form.e2ee, policy) === form.limit);
  return form.limit === null || isProposed
    ? proposedLimit(kindOf(next.denied), next.e2ee, policy)
    : Math.min(form.limit, ceilingOf(policy, next.e2ee));
}

function proposedLimit(kind: Kind, isEncrypted: boolean, policy: OwnPolicy | undefined): number {
  const usual = policy?.meeting_defaults.max_participants ?? LIMITS.meeting;
  return Math.min(kind === 'meeting' ? usual : Math.max(usual, LIMITS[kind]), ceilingOf(policy, isEncrypted));
}
