// English labels for the audit trail.
export const groups = { participant: 'Participants' };
export const actions = {
  'participants.add': 'Invited people to a meeting',
  'participants.admit': 'Admitted people',
  'participants.deny': 'Denied people entry',
  'participants.dismiss': 'Removed people who may return',
  'participants.remove': 'Removed and blocked people',
  'participants.unblock': 'Unblocked people',
  'participants.mute': 'Muted people',
  'participants.ask_to_unmute': 'Asked people to unmute',
  'participants.spotlight': 'Spotlighted a participant',
  'participants.end_spotlight': 'Ended a spotlight',
  'participant.rename': 'Renamed a participant',
  'participant.set_role': "Changed a participant's role",
};
