// English labels for the audit trail.
export const groups = { 'message.': 'Chat' };
export const actions = { 'message.delete': 'Deleted a chat message' };
