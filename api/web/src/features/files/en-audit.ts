// English labels for the audit trail.
export const groups = { 'file.': 'Files' };
export const actions = {
  'file.upload': 'Shared a file',
  'file.delete': 'Deleted a file',
};
