// English texts for resetting a password, and for the user's own account.
import { anyOf, number } from '../../text/english';
import { translated } from '../../text/translation';

export const resetText = translated('reset', {
  title: 'Reset your password',
  explanation: "Enter the email of your account. We'll send you a link to choose a new password.",
  atProvider: (providers: string[]) => `If you sign in with ${anyOf(providers)}, reset your password there instead.`,
  send: 'Send link',
  sentTitle: 'Check your email',
  sent: (email: string) => `If ${email} has an account, a link is on its way. It works once and expires after an hour.`,
  notArrived: 'No email after a few minutes? Check your spam folder, or ask your administrator for a link.',
  otherEmail: 'Try another email',
  noMail:
    "This server doesn't send email. Ask your administrator to create a password reset link for you, under Admin › Users.",
  back: 'Back to sign-in',
  chooseTitle: 'Choose a new password',
  chooseFor: (email: string) =>
    `For ${email}. You'll be signed out on your other devices, and your calendar feed will be turned off.`,
  save: 'Save and sign in',
  deadTitle: "This link doesn't work",
  requestAgain: 'Request a new link',
});

export const myAccountText = translated('myAccount', {
  title: 'My account',
  profile: 'Profile',
  name: 'Name',
  email: 'Email',
  fromProvider: 'Your name, email and password come from your identity provider. Change them there.',
  timeZone: 'Time zone',
  appearance: 'Appearance',
  appearanceHint: 'This applies only to this browser.',
  save: 'Save',
  saved: 'Saved.',
  password: 'Password',
  passwordHint: "When you change it, you're signed out on your other devices, and your calendar feed is turned off.",
  currentPassword: 'Current password',
  newPassword: (minLength: number) => `New password (at least ${number(minLength)} characters)`,
  changePassword: 'Change password',
  passwordChanged: 'Password changed.',
  wrongPassword: 'Your current password is wrong. Try again.',
  download: 'Download your data',
  downloadHint: 'One JSON file with everything stored about you: meetings, attendance, messages, votes and more.',
  downloadButton: 'Download',
  preparing: 'Preparing…',
  erase: 'Delete your account',
  eraseHint: 'Deletes your account and your personal data for good.',
  eraseButton: 'Delete account…',
  eraseQuestion: 'Delete your account?',
  eraseEffects: [
    'Your messages, files, drawings and questions are deleted.',
    'You are removed from recordings, unless an administrator has placed one on hold.',
    'Meetings that only you could start are deleted. Attendance lists show you as “Somebody”.',
  ],
  eraseAdministrator:
    'You are an administrator: your API keys and open invitations are revoked, and your webhooks are disabled. Make sure that someone else is an administrator, too.',
  eraseAtProvider: 'Your account at your identity provider stays. If you sign in again, you start as a new user.',
  eraseUnderstood: "I understand that this can't be undone",
  eraseConfirm: 'Delete account',
  cancel: 'Cancel',
  eraseDenied: 'To have your data erased, ask an administrator of your organisation.',
  unconfirmed: {
    title: 'Confirm your email address',
    hint: 'This address from your identity provider is new, or somebody else has it too. You see the meetings to which it is invited once you have confirmed it.',
    noMail:
      'This address from your identity provider is new, or somebody else has it too. To see the meetings to which it is invited, ask an administrator to confirm it.',
    send: 'Send link',
    sent: (email: string) => `A link is on its way to ${email}. It expires after an hour.`,
    confirmed: 'Your address is confirmed. Sign in again to use it.',
    signIn: 'Sign in',
    deadLink: 'This link has expired, was already used, or is for another user.',
    tooMany: 'You have requested several links. Use one of them, or try again in an hour.',
  },
});

export const singleSignOnText = translated('singleSignOn', {
  title: 'Single sign-on',
  intro:
    "Sign in at a provider to see what it sends, and which user results. A test creates no user, and doesn't change your session.",
  none: 'No identity provider',
  noneHint: 'An operator can add one under auth.issuers, auth.saml or auth.ldap in the configuration.',
  provider: 'Identity provider',
  test: 'Test sign-in',
  works: (provider: string) => `Signing in with ${provider} works`,
  fails: (provider: string) => `Signing in with ${provider} fails`,
  missing: 'None',
  userId: 'User ID',
  tenant: 'Organisation',
  notes: 'Missing or ignored',
  warning: 'Warning',
  claimsOf: (source: string) => `Claims received (${source})`,
  claim: 'Claim',
  value: 'Value',
});
