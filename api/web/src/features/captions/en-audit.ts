// English labels for the audit trail.
export const groups = { 'captions.': 'Captions' };
export const actions = {
  'captions.start': 'Turned on captions',
  'captions.stop': 'Turned off captions',
  'captions.permit': 'Allowed a participant to write captions',
  'captions.forbid': 'Stopped a participant from writing captions',
  'captions.correct': 'Corrected a line of a transcript',
  'captions.delete': 'Deleted captions',
};
