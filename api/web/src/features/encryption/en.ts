// English texts about end-to-end encryption.
import { list, number } from '../../text/english';
import { translated } from '../../text/translation';

export const encryptionText = translated('encryption', {
  title: 'End-to-end encryption',
  badge: 'Encrypted',
  badgeLabel: 'Encrypted end to end. Show details',
  badgeWarning: 'Encrypted end to end, but someone has another key. Show details',
  isOn: "Audio, video and chat are end-to-end encrypted. Names aren't.",
  notSetUp:
    "This meeting isn't set up for encryption, but this browser has a key for it and will encrypt. You'll only see and hear people with the same key.",
  change: 'Use another link or passphrase',

  /** Shown where a feature is used. */
  notes: {
    messages:
      "Messages are end-to-end encrypted. Anyone who has the link or passphrase and can open this chat can read earlier messages, even if they join later. Files and reactions aren't encrypted.",
    files: "Files aren't end-to-end encrypted.",
    people: "Names aren't end-to-end encrypted.",
    activities: "Polls and questions aren't end-to-end encrypted.",
    captions: "Typed captions aren't end-to-end encrypted. Automatic captions aren't available.",
    breakouts: "Calls in rooms are end-to-end encrypted. Room names aren't.",
    passphrase: 'People also need the passphrase. Send it separately.',
    notes: "Notes aren't end-to-end encrypted.",
    whiteboards: "Drawings aren't end-to-end encrypted.",
  },
  messages: {
    clear: 'Not encrypted',
    unreadable: "This message can't be decrypted. It needs another key or passphrase.",
  },
  recapWithoutSecret:
    "This chat is end-to-end encrypted, and this browser doesn't have its key. Enter the meeting's full link or passphrase to read it.",

  mismatch: {
    others: (names: readonly string[]) =>
      `You can't see or hear people who have another key or passphrase: ${list(names)}.`,
    you: "Your key or passphrase is probably wrong: it matches nobody else's, so you can't see or hear anyone.",
    details: 'Details',
  },

  details: {
    summary: "Audio, video, shared screens and chat messages are encrypted on your device. The server can't read them.",
    code: 'Verification code',
    codeHint:
      'Read the code aloud, and check the list of participants. If everyone has the same code and you know everyone on the list, nobody is intercepting the call. The code changes when someone joins or leaves.',
    people: 'People',
    states: {
      connecting: 'Exchanging keys…',
      secure: 'Can see and hear you',
      'other-secret': 'Has another key or passphrase',
    },
    showPassphrase: 'Show passphrase',
    limits: "What isn't encrypted",
    notEncrypted:
      "The server sees who takes part and who is speaking, as well as names, files, polls, questions, whiteboards, notes, reactions, typed captions and messages to the waiting room. Recording and automatic captions aren't available.",
    removal: 'After a host removes someone, everyone who joins has to be let in.',
    leaveAndChange: 'Leave and use another link or passphrase',
  },

  ask: {
    title: 'This meeting is end-to-end encrypted',
    hint: "To join, you need the full link or the passphrase from the host. Invitation emails, calendar entries and meeting codes don't include it.",
    field: 'Full link or passphrase',
    submit: 'Continue',
    cancel: 'Cancel',
    withoutEncryption: 'Join without encryption',
    problems: {
      damaged: 'This link is incomplete. Copy all of it, or ask the host to send it again.',
      noKey: 'This link has no key. Ask the host for the full link, which contains "#key=".',
      otherMeeting: 'This link is for another meeting.',
    },
    unsupported: "This browser can't join encrypted meetings",
    unsupportedHint: 'Update it, or open the link in a current version of Chrome, Edge, Firefox or Safari.',
    insecureHint:
      'Browsers can only encrypt on pages that use HTTPS. Ask the host for a link that starts with "https://".',
  },

  /** An opened link has a key that differs from the one that this browser has saved for the meeting. */
  replace: {
    title: 'This link has a different key',
    hint: "This browser has saved another key or passphrase for this meeting. Use the link's key only if the host has sent you a new link. The one you don't choose is forgotten.",
    keep: 'Keep the saved one',
    use: "Use the link's key",
  },

  create: {
    newMeeting: 'New encrypted meeting',
    start: 'Start meeting',
    kind: 'How people get access',
    key: 'With a key in the link',
    keyHint: 'Anyone who has the full link can decrypt the meeting.',
    withPassphrase: 'With a passphrase',
    withPassphraseHint: 'People enter it after they open the link.',
    passphrase: 'Passphrase',
    passphraseHint: (length: number) =>
      `Keep this random one, or choose at least ${number(length)} varied characters, such as five unrelated words.`,
    sendYourself:
      "Send the full link or the passphrase yourself. The server never gets it, so invitation emails, calendar feeds and the meeting code can't include it.",
    keepCopy: "Keep a copy: only this browser stores it, until you sign out. It can't be recovered.",
    limits:
      "Recording, automatic captions and streaming are off. Names, files, polls, questions, whiteboards and notes aren't encrypted.",
    fixedWhileLive: "Encryption can't be turned on or off while the meeting is in progress.",
    newSecret: 'Start with a new key',
    newSecretHint:
      "You'll have to send the new link or passphrase to everyone. The old one won't connect with it, and earlier chat messages stay unreadable.",
    useNewSecret: 'Use the new key',
  },

  planned: {
    missing: "This browser doesn't have the meeting's key, so the link above is incomplete.",
    copyPassphrase: 'Copy passphrase',
    /** A line in invitations and calendar entries that don't contain the secret. */
    sentSeparately:
      'This meeting is end-to-end encrypted. You also need the full link or the passphrase, which the host sends separately.',
  },
});
