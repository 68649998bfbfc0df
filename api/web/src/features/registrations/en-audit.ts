// English labels for the audit trail.
export const groups = { 'registration.': 'Registrations' };
export const actions = {
  'registration.approve': 'Approved registrations',
  'registration.decline': 'Declined registrations',
};
