// English labels for the audit trail.
export const groups = { 'livekit_key.': 'LiveKit keys', 'agent.': 'Agents' };
export const actions = {
  'livekit_key.create': 'Created a LiveKit key',
  'livekit_key.revoke': 'Revoked a LiveKit key',
  'agent.dispatch': 'Dispatched an agent to a meeting',
};
