// English labels for the audit trail.
export const groups = { 'calendar_feed.': 'Calendar feeds' };
export const actions = {
  'calendar_feed.create': 'Created or renewed a calendar feed',
  'calendar_feed.delete': 'Turned off a calendar feed',
};
