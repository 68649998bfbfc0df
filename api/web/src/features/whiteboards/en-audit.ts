// English labels for the audit trail.
export const groups = { 'whiteboard.': 'Whiteboards' };
export const actions = {
  'whiteboard.create': 'Created a whiteboard',
  'whiteboard.update': "Changed a whiteboard's settings",
  'whiteboard.delete': 'Deleted a whiteboard',
};
