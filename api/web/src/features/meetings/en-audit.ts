// English labels for the audit trail.
export const groups = { 'meeting.': 'Meetings' };
export const actions = {
  'meeting.create': 'Created a meeting',
  'meeting.update': "Changed a meeting's settings",
  'meeting.revoke_link': 'Revoked an invitation link',
  'meeting.start': 'Started a meeting',
  'meeting.go_live': "Ended a webinar's backstage",
  'meeting.pause': 'Paused a meeting',
  'meeting.resume': 'Resumed a meeting',
  'meeting.end': 'Ended a meeting',
  'meeting.reopen': 'Reopened a meeting',
  'meeting.delete': 'Deleted a meeting',
  'meeting.join': 'Joined a meeting',
  'meeting.leave': 'Left a meeting',
  'meeting.expire_occurrences': 'Deleted old occurrences',
  'meeting.give_up_archive': 'Gave up a lost archive',
  'meeting.transfer': 'Transferred a meeting',
  'meeting.end_deserted': 'Closed a meeting that everyone had left',
};
