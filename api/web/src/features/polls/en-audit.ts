// English labels for the audit trail.
export const groups = { 'poll.': 'Polls' };
export const actions = {
  'poll.create': 'Created a poll',
  'poll.update': 'Changed a poll',
  'poll.delete': 'Deleted a poll',
};
