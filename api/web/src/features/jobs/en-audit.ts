// English labels for the audit trail.
export const groups = { 'jobs.': 'Background jobs' };
export const actions = { 'jobs.retry': 'Retried background jobs' };
