// The English texts that the pages of the portal share. They are separate from `en.ts`, so that a call doesn't load them.
import { counted } from './english';

export const enPortal = {
  portal: {
    navigation: 'Main',
    skip: 'Skip to content',
    sections: { home: 'Home', past: 'Past meetings', recordings: 'Recordings', administration: 'Admin' },
    accountMenu: (name: string) => `Account of ${name}`,
    myAccount: 'My account',
    signIn: 'Sign in',
    signOut: 'Sign out',
    loading: 'Loading…',
    tryAgain: 'Try again',
    showMore: 'Show more',
    copied: 'Copied',
    copyYourself: 'Copy this text',
    showTable: 'Show as a table',
    noValue: '–',
    preparing: 'Preparing…',
    downloadCsv: 'Download CSV',
  },

  idle: {
    warningTitle: 'Are you still there?',
    warning: (seconds: number) => `To protect your account, you'll be signed out in ${counted(seconds, 'second')}.`,
    stay: 'Stay signed in',
    ended: "You've been signed out",
    endedHint: 'Your organisation signs people out after a time without activity.',
  },

  administration: {
    title: 'Administration',
    section: 'Section',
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
    findUser: 'Name or email address',
  },
};
