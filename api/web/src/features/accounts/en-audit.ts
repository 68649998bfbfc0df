// English labels for the audit trail.
export const groups = { 'account.': 'Accounts', 'user.': 'Users' };
export const actions = {
  'account.invite': 'Invited a user',
  'account.import': 'Imported users',
  'account.revoke_invitation': 'Revoked an invitation',
  'account.create': 'Created an account',
  'account.sign_in': 'Signed in through an identity provider',
  'account.update': 'Changed their account',
  'account.set_user_type': "Changed a user's role",
  'account.create_reset_link': 'Created a link to reset a password',
  'account.set_password': 'Changed a password',
  'account.confirm': 'Confirmed an address or a name',
  'account.disable': 'Disabled an account',
  'account.enable': 'Enabled an account',
  'account.remove': 'Removed an account',
  'user.transfer': "Transferred a user's meetings",
  'user.link': 'Linked two users',
  'user.back_channel_logout': 'Signed out through an identity provider',
};
