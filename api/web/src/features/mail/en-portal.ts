// English texts for the outbox.
import { number, plural } from '../../text/english';
import { translated } from '../../text/translation';

export const outboxText = translated('outbox', {
  title: 'Outbox',
  intro: 'Invitations, reminders and other emails to your people, and whether the mail server has accepted them.',
  noServer:
    "No mail server is set up, so emails wait here. Their personal links and telephone codes are hidden, so hosts have to share the meeting's link themselves. The operator of the server can set “mail.smtp” in its configuration.",
  all: 'All',
  statuses: { waiting: 'Waiting', failed: 'Failed', sent: 'Sent' },
  none: {
    all: 'No emails yet',
    waiting: 'No email is waiting',
    failed: 'No email has failed',
    sent: 'No email has been sent',
  },
  noneHint: 'Emails appear here when someone invites people.',
  email: 'Email',
  created: 'Created',
  status: 'Status',
  to: (address: string) => `To ${address}`,
  fromTo: (from: string, to: string) => `From ${from} to ${to}`,
  withoutContent: 'An email about something that no longer exists',
  /** The mail server's response is in English. */
  reason: (error: string) => `Last attempt: ${error}`,
  next: (time: string) => `Next attempt: ${time}`,
  open: 'Open',
  copy: 'Copy text',
  retry: 'Retry',
  retryAll: 'Send waiting emails now',
  sending: (count: number) =>
    plural(count, { one: `Sending ${number(count)} email…`, other: `Sending ${number(count)} emails…` }),
});
