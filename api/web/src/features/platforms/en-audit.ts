// English labels for the audit trail.
export const groups = { 'join_link.': 'Join links', 'embedding.': 'Embedding' };
export const actions = {
  'join_link.create': 'Created a join link',
  'embedding.update': 'Changed the sites that may embed calls',
};
