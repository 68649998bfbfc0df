// English labels for the audit trail.
export const groups = { 'personal_room.': 'Personal rooms' };
export const actions = { 'personal_room.delete': 'Deleted a personal room' };
