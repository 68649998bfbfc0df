// English labels for the audit trail.
export const groups = { 'notes.': 'Notes' };
export const actions = {
  'notes.update': 'Showed or hid notes',
  'notes.delete': 'Deleted notes',
};
