// English labels for the audit trail.
export const groups = { 'mail.': 'Outbox' };
export const actions = { 'mail.retry': 'Retried emails' };
