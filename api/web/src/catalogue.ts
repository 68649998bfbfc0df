// Collects the features' texts: their error messages for the page, and all their keys for the types of translations.
import { addErrorTexts } from './rest/errors';
import type { en } from './text/en';
import type { enPortal } from './text/en-portal';

type InCall = typeof import('./features/backgrounds/en') &
  typeof import('./features/breakouts/en') &
  typeof import('./features/captions/en') &
  typeof import('./features/chat/en') &
  typeof import('./features/codes/en') &
  typeof import('./features/embedding/en') &
  typeof import('./features/encryption/en') &
  typeof import('./features/files/en') &
  typeof import('./features/meetings/en') &
  typeof import('./features/moderation/en') &
  typeof import('./features/notes/en') &
  typeof import('./features/participants/en') &
  typeof import('./features/polls/en') &
  typeof import('./features/quality/en') &
  typeof import('./features/questions/en') &
  typeof import('./features/reactions/en') &
  typeof import('./features/recordings/en') &
  typeof import('./features/streams/en') &
  typeof import('./features/whiteboards/en');

type InPortal = typeof import('./features/accounts/en-portal') &
  typeof import('./features/agenda/en-portal') &
  typeof import('./features/analytics/en-portal') &
  typeof import('./features/attendance/en-portal') &
  typeof import('./features/audit/en-portal') &
  typeof import('./features/branding/en-portal') &
  typeof import('./features/codes/en-portal') &
  typeof import('./features/jobs/en-portal') &
  typeof import('./features/keys/en-portal') &
  typeof import('./features/livekit/en-portal') &
  typeof import('./features/lti/en-portal') &
  typeof import('./features/mail/en-portal') &
  typeof import('./features/meetings/en-portal') &
  typeof import('./features/nodes/en-portal') &
  typeof import('./features/platforms/en-portal') &
  typeof import('./features/policies/en-portal') &
  typeof import('./features/privacy/en-portal') &
  typeof import('./features/profiles/en-portal') &
  typeof import('./features/quality/en-portal') &
  typeof import('./features/quotas/en-portal') &
  typeof import('./features/recordings/en-portal') &
  typeof import('./features/preparation/en-portal') &
  typeof import('./features/registrations/en-portal') &
  typeof import('./features/scheduling/en-portal') &
  typeof import('./features/streams/en-portal') &
  typeof import('./features/webhooks/en-portal') &
  typeof import('./pages/recap/en-portal');

type OnDemand = typeof import('./features/breakouts/en-live') &
  typeof import('./features/notes/en-editor') &
  typeof import('./features/notes/en-live') &
  typeof import('./features/participants/en-live') &
  typeof import('./features/platforms/en-live') &
  typeof import('./features/polls/en-live') &
  typeof import('./features/real-time-text/en-live') &
  typeof import('./features/slides/en-live') &
  typeof import('./features/streams/en-live') &
  typeof import('./features/telephone/en-live') &
  typeof import('./features/webinars/en-live');

/** The export `pollsText` is the group `polls` of a translation. */
type Groups<Exports> = { [Name in keyof Exports as Name extends `${infer Group}Text` ? Group : never]: Exports[Name] };
/** Texts whose keys are names that the server sends. */
type Labels = Record<string, string>;

declare module './text/types' {
  interface English {
    call: typeof en & Groups<InCall> & { errors: Labels };
    portal: typeof enPortal & Groups<InPortal> & { audit: { groups: Labels; actions: Labels } };
    live: Groups<OnDemand>;
  }
}

Object.values(import.meta.glob<Labels>('./features/*/en-errors.ts', { eager: true, import: 'errors' })).forEach(
  addErrorTexts,
);
