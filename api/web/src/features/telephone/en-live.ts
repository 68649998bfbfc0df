// English texts for joining by telephone. They are loaded on demand, in a call and in the portal.

export const telephoneText = {
  title: 'Join by telephone',
  allow: 'Allow joining by telephone',
  allowHint: 'Callers join as guests. If the meeting has a password, a host must admit them.',
  /** Why a meeting can't be opened to callers. */
  obstacles: {
    policy: 'Your organisation doesn’t let you admit callers.',
    encryption: 'Telephones can’t join an end-to-end encrypted meeting.',
    registration: 'Callers can’t join a meeting that needs registration.',
    guests: 'Callers join as guests, and this meeting admits none.',
  },
  number: 'Number',
  code: 'Telephone code',
  steps: 'Call, and enter the code, followed by #.',
  keys: 'Press *6 to mute or unmute, and *9 to raise or lower your hand.',
  copy: 'Copy number and code',
  copied: 'Copied',
  copyYourself: 'Copy this text:',
  replace: 'Replace code',
  replaceQuestion: 'The old code will stop working. Callers who have already entered it stay.',
  replaced: 'The code was replaced.',
  invitation: {
    code: (code: string) => `To join by telephone, call and enter the code ${code}, followed by #.`,
  },
};
