// English texts for signing in, and for managing users and invitations.
import { formatterFor } from '../../text/format';
import { translated } from '../../text/translation';

const { list, number, plural } = formatterFor('en');

const people = (count: number): string =>
  plural(count, { one: `${number(count)} person`, other: `${number(count)} people` });

export const signInText = translated('signIn', {
  title: 'Sign in',
  create: 'Create your account',
  invited: "You've been invited to create an account. You'll sign in with the email and password you enter here.",
  email: 'Email',
  password: 'Password',
  newPassword: (minLength: number) => `Password (at least ${number(minLength)} characters)`,
  showPassword: 'Show password',
  submitSignIn: 'Sign in',
  submitCreate: 'Create account',
  chooseOrganisation: 'You have an account in several organisations. Choose one:',
  continueWith: (provider: string) => `Continue with ${provider}`,
  orWithPassword: 'or with a password',
  finishing: 'Signing you in…',
  forgot: 'Forgot password?',
  hasAccount: 'I already have an account',
  backHome: 'Back to the home page',
  backToMeeting: 'Back to the meeting',
  failed: "We couldn't sign you in",
  denied: "This server doesn't allow that. Ask your administrator.",
  otherSite:
    'The link that you opened would lead to another site after signing in, so we ignored that part. You can still sign in here.',
  noCookie: "Your browser didn't keep the sign-in. Allow cookies for this site and try again.",
});

export const usersText = translated('users', {
  title: 'Users',
  description: 'People with an account, and people who have signed in through single sign-on.',
  invitePeople: 'Invite people',
  search: 'Search by name, email or role',
  count: people,
  none: 'No users yet',
  noneHint: 'People appear here when they accept an invitation or sign in for the first time.',
  noMatch: 'Nobody matches your search',
  noMatchHint: "People who haven't accepted yet are listed under Invitations.",
  columns: { name: 'Name', email: 'Email', role: 'Role', signIn: 'Sign-in' },
  you: 'You',
  signIn: { password: 'Password', provider: 'Single sign-on', none: 'Account removed' },
  actions: (name: string) => `Actions for ${name}`,
  cancel: 'Cancel',

  role: {
    label: 'Role',
    none: 'Member',
    admin: 'Administrator',
    other: 'Another role…',
    otherLabel: 'Name of the role',
    hint: 'Only administrators have extra rights. Other roles help to find people.',
    change: 'Change role',
    title: (name: string) => `Change the role of ${name}`,
    fromProvider: 'This role comes from your identity provider. Change it there.',
    demotion: 'They lose their rights immediately. API keys, webhooks and invitations that they created keep working.',
    last: 'This is the last administrator with an account. Make someone else an administrator first.',
    save: 'Save',
    done: (name: string) => `The role of ${name} was changed.`,
  },
  reset: {
    action: 'Create password reset link',
    title: (name: string) => `Password reset link for ${name}`,
    hint: (until: string) => `Send them this link. It works once, until ${until}.`,
  },
  export: { action: 'Export data', done: (name: string) => `The data of ${name} was exported.` },
  disable: {
    action: 'Disable account',
    title: (name: string) => `Disable the account of ${name}?`,
    effects: [
      "They are signed out, leave their calls and can't sign in until you enable the account.",
      'The keys, invitations and public recording links that they created are revoked for good, and their webhooks are disabled.',
      'Their meetings, roles and data are kept.',
    ],
    done: (name: string) => `The account of ${name} was disabled.`,
    badge: 'Disabled',
  },
  enable: { action: 'Enable account', done: (name: string) => `The account of ${name} was enabled.` },
  remove: {
    action: 'Remove account',
    title: (name: string) => `Remove the account of ${name}?`,
    effects: [
      "They are signed out, leave their meetings and can't sign in again.",
      'The API keys and invitations that they created are revoked, and their webhooks are disabled.',
      'Their meetings, messages and recordings are kept. You can still export or erase their data.',
      'Their invitations to meetings and their public recording links are withdrawn.',
    ],
    done: (name: string) => `The account of ${name} was removed.`,
  },
  erase: {
    action: 'Erase all data',
    title: (name: string) => `Erase all data of ${name}?`,
    effects: [
      'Their account, API keys, chat messages and captions are deleted, and they are cut from recordings.',
      'Meetings that only they could start are deleted. Attendance is kept without their name.',
      'Recordings on legal hold stay unchanged until the hold is released.',
    ],
    returns: 'They can still sign in through single sign-on, and then start as a new user.',
    understood: "I understand that this can't be undone",
    done: (name: string) => `The data of ${name} was erased.`,
  },
});

export const invitationsText = translated('invitations', {
  title: 'Invitations',
  description: 'People who have not created their account yet. Hosts can already add them to meetings.',
  search: 'Search invitations',
  none: 'No open invitations',
  noneHint: 'Invite one person, or import a list from a spreadsheet.',
  noMatch: 'No invitation matches your search',
  anyAddress: 'Any address',
  expires: 'Expires',
  revoke: 'Revoke',
  revokeQuestion: 'Their link will stop working.',
  revoked: (name: string) => `The invitation of ${name} was revoked.`,
  done: 'Done',
  link: 'Link',
  copy: 'Copy link',

  invite: {
    action: 'Invite a person',
    name: 'Name (optional)',
    submit: 'Invite',
    taken: 'This address already has an account.',
    invalid: 'Enter one email address, such as ada@example.org.',
    mailed: (email: string) => `An email with this link is on its way to ${email}.`,
    notMailed: (email: string) => `No mail server is configured, so send this link to ${email} yourself.`,
    hint: (until: string) => `It works once, until ${until}, and isn't shown again.`,
    created: 'Invitation created',
  },

  import: {
    action: 'Import CSV',
    title: 'Import users',
    hint: 'Choose a CSV file with the columns Email, Name and Role, for up to 5,000 people. Only Email is required. Exports from Google, Microsoft and Moodle work as they are.',
    file: 'CSV file',
    template: 'Download a template',
    example: ['ada@example.org', 'Ada Lovelace', 'teacher'],
    reading: 'Reading the file…',
    refused: "This file can't be imported. Nobody was invited.",
    preview: 'Preview',
    row: 'Row',
    status: 'Status',
    statuses: {
      new: 'New',
      changed: 'New name or role',
      invited: 'Already invited',
      exists: 'Already a user',
      duplicate: 'Duplicate',
    },
    summary: (invited: number, skipped: number) =>
      `${people(invited)} will be invited.${skipped > 0 ? ` Skipped rows: ${number(skipped)}.` : ''}`,
    administrators: (count: number) => `Administrators among them: ${number(count)}.`,
    ignored: (columns: readonly string[]) => `Columns that aren't used: ${list(columns)}`,
    send: 'Send each person their link by email',
    noMailServer: 'No mail server is configured. You get the links as a file, to pass them on.',
    submit: (count: number) => (count > 0 ? `Invite ${people(count)}` : 'Get the links'),
    invited: (count: number) => `Invited ${people(count)}.`,
    mailed: 'The emails are on their way.',
    linksHint:
      'Each link works once. You only get the links of people you invited yourself. To get them again, repeat the import.',
    download: 'Download the links (CSV)',
  },
});
