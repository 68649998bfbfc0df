// English labels for the audit trail.
export const groups = { 'branding.': 'Branding' };
export const actions = { 'branding.update': 'Changed the branding' };
