// English labels for the audit trail.
export const groups = { 'key.': 'API keys' };
export const actions = {
  'key.create': 'Created an API key',
  'key.revoke': 'Revoked an API key',
};
