// English texts that the sections of the administration share.

export const administration = {
  title: 'Administration',
  section: 'Section',
  sections: {
    users: 'Users',
    invitations: 'Invitations',
    meetings: 'Meetings',
    analytics: 'Analytics',
    usage: 'Usage',
    audit: 'Audit trail',
    retention: 'Retention',
    outbox: 'Outbox',
    keys: 'API keys',
    webhooks: 'Webhooks',
    branding: 'Branding',
    cluster: 'Cluster',
  },
  noSuchSection: 'The administration has no such section. Choose one from the list.',
  onlyAdministrators: 'This page is for administrators',
  onlyAdministratorsHint: (name: string) =>
    `You're signed in as ${name}, who isn't an administrator. An administrator of your organisation can change your role.`,
  otherAccount: 'Use another account',
  onlyOperators: 'This page is for the operators of the cluster',
  onlyOperatorsHint:
    'The cluster serves all organisations, so only administrators of the organisation “default” can see it.',

  signedOut: "You've been signed out. Reload the page to sign in again.",
  denied: 'Only administrators can do this.',
  gone: 'This no longer exists. Reload the page.',
  refused: "This isn't possible right now.",

  noMatch: 'Nothing matches.',
  clear: (field: string) => `Clear “${field}”`,
  from: 'From',
  to: 'To',
  cancel: 'Cancel',
  copy: 'Copy',
  done: 'Done',
};
