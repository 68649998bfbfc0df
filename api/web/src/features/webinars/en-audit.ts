// English labels for the audit trail.
export const groups = { stage: 'Webinar stage' };
export const actions = {
  'stage.invite': 'Invited an attendee on stage',
  'stage.join': 'Went on stage',
  'stage.leave': 'Ended a stage invitation or appearance',
};
