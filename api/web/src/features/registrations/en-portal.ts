// English texts for registering, and for the hosts' list of registrations.
import { number } from '../../text/english';
import { translated } from '../../text/translation';

export const registrationsText = translated('registrations', {
  name: 'Your name',
  email: 'Your email address',
  privacy: "The hosts see your name and address. Other attendees don't.",
  needsApproval: 'A host approves each registration.',
  register: 'Register',
  again: 'Already registered? Use the link in your email, or register again to get it back.',
  sent: 'Check your email',
  sentHint: (address: string) => `We have sent a link to ${address}. Open it to complete your registration.`,
  otherAddress: 'Use another address',
  confirmTitle: 'Confirm your registration',
  confirm: 'Confirm registration',
  expired: 'This link has expired. Register again to get a new one.',
  results: {
    approved: "You're registered",
    pending: 'Waiting for approval',
    declined: 'Your registration was declined',
  },
  resultHints: {
    approved: 'Your personal link and a calendar entry are on their way by email.',
    pending: "You'll get your personal link by email once a host has approved your registration.",
    declined: 'Ask the host if you think that this is a mistake.',
  },
  open: 'Go to the meeting',
  title: 'Registrations',
  totals: (approved: number, pending: number, came: number) =>
    `Registered: ${number(approved)} · Waiting: ${number(pending)} · Attended: ${number(came)}`,
  none: 'Nobody has registered yet. The meeting link opens the registration page.',
  search: 'Search by name or address',
  statuses: { approved: 'Registered', pending: 'Waiting', declined: 'Declined' },
  came: 'Attended',
  approve: 'Approve',
  approveAll: 'Approve all',
  decline: 'Decline',
  about: (action: string, name: string) => `${action}: ${name}`,
});
