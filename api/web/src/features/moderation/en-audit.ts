// English labels for the audit trail.
export const groups = { 'waiting_room.': 'Waiting room' };
export const actions = {
  'waiting_room.move': 'Moved people to the waiting room',
  'waiting_room.write': 'Changed the message to the waiting room',
};
