// English labels for the audit trail.
export const groups = { 'breakout_rooms.': 'Breakout rooms' };
export const actions = {
  'breakout_rooms.create': 'Created breakout rooms',
  'breakout_rooms.plan': 'Prepared groups for a date',
  'breakout_rooms.update': 'Opened, closed or changed breakout rooms',
  'breakout_rooms.rename': 'Renamed a breakout room',
  'breakout_rooms.assign': 'Assigned people to breakout rooms',
  'breakout_rooms.distribute': 'Distributed people over breakout rooms',
  'breakout_rooms.delete': 'Deleted breakout rooms',
};
