// English texts for the queues of background jobs.
import { translated } from '../../text/translation';

export const jobsText = translated('jobs', {
  title: 'Background jobs',
  intro: 'Work that follows meetings. Jobs are tried again automatically when a node or a service fails.',
  allTenants: 'This includes all organisations on this server.',
  queue: 'Queue',
  waiting: 'Waiting',
  retrying: 'Retrying',
  failed: 'Failed',
  oldest: 'Waiting since',
  queues: {
    recordings: 'Storing of recordings',
    composites: 'Combined videos',
    joining: 'Joining of recordings',
    transcripts: 'Transcripts',
    summaries: 'Summaries',
    audit: 'Archiving of the audit trail',
    archives: 'Archives',
    deletions: 'Deletion of stored files',
    callbacks: 'Callbacks to learning platforms',
    webhooks: 'Webhook events',
    mail: 'Emails',
  },
  barred: (node: string) => `Node ${node} takes no jobs for now.`,
  retryAll: 'Retry all',
  retried: 'The jobs are being tried again.',
});
