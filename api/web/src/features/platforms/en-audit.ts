// English labels for the audit trail.
export const groups = { 'join_link.': 'Join links', 'embedding.': 'Embedding', 'platform.': 'Learning platforms' };
export const actions = {
  'join_link.create': 'Created a join link',
  'platform.register': 'Registered a learning platform',
  'platform.update': 'Changed whom a learning platform trusts',
  'embedding.update': 'Changed the sites that may embed calls',
};
