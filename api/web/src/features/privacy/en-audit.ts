// English labels for the audit trail.
export const groups = { 'person.': 'Personal data' };
export const actions = { 'person.forget': "Erased a person's data" };
