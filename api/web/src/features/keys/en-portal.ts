// English texts for API keys.
import { number } from '../../text/english';
import { translated } from '../../text/translation';

export const keysText = translated('keys', {
  title: 'API keys',
  intro: 'An API key lets an application create and manage meetings.',
  none: 'No API keys yet',
  noneHint: 'Create one key for each application, so that you can revoke it without affecting the others.',
  add: 'New API key',
  create: 'Create key',
  name: 'Name',
  namePlaceholder: 'The application that uses it',
  application: 'Application ID',
  optionalApplication: 'Application ID (optional, needed for join links)',
  applicationHint:
    'Choose an ID of lower-case letters, digits, dots, hyphens and underscores. Keys with the same ID share their users, meetings and recordings, so reuse it only to replace a key.',
  actsAs: 'Acts as',
  actsAsPlaceholder: 'Its own user, or find a person',
  itself: 'Its own user',
  role: 'Role',
  member: 'Member',
  memberHint: 'The key can create meetings, and manage the meetings of the user that it acts as.',
  administrator: 'Administrator',
  administratorHint: 'The key can also do everything that you can do in the administration, including deleting users.',
  created: 'Created',
  createdBy: (date: string, name: string | null) => (name === null ? date : `${date} by ${name}`),
  expires: 'Expires',
  never: 'Never',
  inDays: (days: number) => `In ${number(days)} days`,
  expired: 'Expired',
  secret: (name: string) => `API key for ${name}`,
  secretHint: "Copy this key now. It won't be shown again. Your application sends it as a bearer token.",
  revoke: 'Revoke',
  revokeQuestion: (name: string) => `${name} will lose access immediately.`,
  review: {
    title: 'Secrets of unknown origin',
    intro:
      "These still work, and may keep working after their creator is removed. Revoke those that you don't recognise.",
    kind: 'Type',
    kinds: {
      api_key: 'API key',
      livekit_key: 'LiveKit key',
      invitation: 'Invitation',
      webhook: 'Webhook',
      recording_share: 'Recording link',
    },
    revokeQuestion: "This can't be undone.",
  },
});
