// English labels for the audit trail.
export const actions = { 'meeting.replace_telephone_code': 'Replaced a telephone code' };
