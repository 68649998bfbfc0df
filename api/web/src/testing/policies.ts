// Policies for tests.
import type { OwnPolicy, Policy, PolicyDetails } from '@plenary/client';

import { RIGHTS } from '../features/policies/draft';

export const OPEN: Policy = {
  roles: [],
  other_roles: [...RIGHTS],
  guests: [...RIGHTS],
  domains: [],
  meeting_defaults: {
    waiting_room_enabled: false,
    guests_allowed: true,
    private_chat: 'everyone',
    chat_history: 'visible',
    recording_access: 'download',
    recording_enabled: true,
  },
  locked: [],
  retention: { meeting_days: null, occurrence_days: null, recording_days: null },
  engagement_scores: true,
  idle_minutes: null,
  lists_account_rights: true,
};

export const SCHOOL: Policy = {
  ...OPEN,
  roles: [
    { role: 'student', rights: ['admit_callers'] },
    { role: 'teacher', rights: ['host', 'create_meetings', 'admit_callers', 'record'] },
  ],
  other_roles: ['admit_callers'],
  guests: ['admit_callers'],
  meeting_defaults: { ...OPEN.meeting_defaults, waiting_room_enabled: true, private_chat: 'hosts' },
  locked: ['private_chat'],
  engagement_scores: false,
};

export function detailsOf(policy: Policy): PolicyDetails {
  return {
    chosen: true,
    policy,
    preset: null,
    presets: { open: OPEN, school: SCHOOL, confidential: { ...SCHOOL, idle_minutes: 15 } },
    retention_limits: { meeting_days: 365, occurrence_days: null },
    known_roles: [
      { role: 'student', users: 412 },
      { role: 'parent', users: 3 },
    ],
  };
}

/** The policy as a user sees it. By default, it allows everything. */
export function ownPolicy(changes: Partial<OwnPolicy> = {}): OwnPolicy {
  const { other_roles: rights, meeting_defaults, locked, engagement_scores, idle_minutes } = OPEN;
  return { rights, meeting_defaults, locked, engagement_scores, idle_minutes, ...changes };
}
