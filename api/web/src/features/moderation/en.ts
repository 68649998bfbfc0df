// English texts for hosts, permissions and the waiting room.
import type { SourceName } from '@plenary/client';

import { counted, number, people, plural } from '../../text/english';
import { translated } from '../../text/translation';

/** The entries of a participant's menu. */
export const menuText = translated('menu', {
  of: (name: string) => `Options for ${name}`,
  /** The names of the groups of entries, for screen readers. */
  groups: { view: 'View', devices: 'Audio and video', role: 'Name and role' },
  rename: 'Rename',
  newName: (name: string) => `New name for ${name}`,
  stop: { microphone: 'Mute', camera: 'Turn off camera', screen: 'Stop screen sharing' },
  ask: { microphone: 'Ask to unmute', camera: 'Ask to turn on camera', screen: 'Ask to share screen' },
  makeRole: { host: 'Make host', co_host: 'Make co-host', presenter: 'Make presenter', attendee: 'Make attendee' },
  toWaitingRoom: 'Move to waiting room',
  remove: 'Remove',
  removeQuestion: (name: string) => `Remove ${name} from the meeting?`,
  canReturn: "They can rejoin. If the waiting room is on, they'll have to be admitted again.",
  block: 'Remove and block',
  blockQuestion: (name: string) => `Remove and block ${name}?`,
  blockedStay: "They can't rejoin until a host unblocks them.",
  guestBlocked:
    "They can't rejoin from this browser until a host unblocks them. The waiting room also stops them if they use another one.",
  callerBlocked:
    "This number can't call in until a host unblocks it. Callers who withhold their number will have to be admitted.",
  useWaitingRoom: 'Turn on the waiting room',
});

/** Attendee permissions. */
export const permissionsText = translated('permissions', {
  names: {
    unmute: 'Unmute themselves',
    camera: 'Turn on their camera',
    share_screen: 'Share their screen',
    chat: 'Send chat messages',
    react: 'Send reactions',
    rename: 'Rename themselves',
    share_files: 'Share files',
    draw: 'Draw on whiteboards and shared screens',
    ask: 'Ask questions',
    ask_anonymously: 'Ask questions anonymously',
    edit_notes: 'Edit the notes',
    see_attendees: 'See other attendees',
    join_unmuted: 'Attendees join muted',
  },
  notPossible: 'Not available',
  denied: {
    unmute: "The host doesn't let attendees unmute. Raise your hand to ask to speak.",
    camera: "The host doesn't let attendees turn on their camera.",
    share_screen: "The host doesn't let attendees share their screen.",
    chat: "The host doesn't let attendees send chat messages.",
    react: "The host doesn't let attendees send reactions.",
    rename: "The host doesn't let attendees change their name.",
    share_files: "The host doesn't let attendees share files.",
    draw: "The host doesn't let attendees draw.",
    ask: "The host doesn't let attendees ask questions.",
  },
  noHands: 'The host turned off hand raising.',
});

/** Host controls that affect everyone. */
export const everyoneText = translated('everyone', {
  title: 'Host controls',
  audio: 'Microphones',
  mute: 'Mute everyone',
  muted: 'You muted everyone else.',
  askToUnmute: 'Ask all to unmute',
  asked: 'You asked everyone to unmute.',
  access: 'Access',
  lock: 'Lock the meeting',
  lockHint: 'No one new can join.',
  waitingRoom: 'Waiting room',
  waitingRoomHint:
    "People who aren't invited wait until a host admits them. Depending on the meeting, invitees wait too.",
  lockedByPolicy: 'Locked by your organisation.',
  waitingRoomFixed: "As the acting host, you can't turn the waiting room off.",
  limit: 'Participant limit',
  limitHint: 'Hosts can always join.',
  /** `taken` and `limit` are numbers of people. */
  seats: (taken: number, limit: number) => `${number(taken)} of ${number(limit)}.`,
  sound: 'Play a sound when someone is waiting',
  attendeesCan: 'Attendees can',
  exceptions: 'Hosts, co-hosts and presenters can always do these things. Everyone can talk in breakout rooms.',
  /** The hint of "See other attendees" in a webinar. */
  revealsLeft: 'Attendees will also see who has already left.',
  chat: 'Chat',
  privateChat: 'Attendees can message privately',
  privateChats: { everyone: 'Everyone', hosts: 'Hosts only' },
  chatHistory: 'Show earlier chat to newcomers',
  chatHistoryHint: 'People can read what was written before they joined.',
  chatHistoryFixed: "As the acting host, you can't show the earlier chat.",
  keptOff: "As the acting host, you can't turn on what the hosts have turned off.",
});

/** The waiting room, as hosts see it. */
export const waitingText = translated('waiting', {
  title: (people: number) => (people === 0 ? 'Waiting room' : `Waiting to join (${number(people)})`),
  admit: (name: string) => `Admit ${name}`,
  admitAll: 'Admit all',
  deny: (name: string) => `Deny ${name}`,
  more: (people: number) => plural(people, { one: `and ${number(people)} more`, other: `and ${number(people)} more` }),
  write: 'Message to everyone waiting',
  send: 'Send',
  theyRead: (message: string) => `Waiting room message: “${message}”`,
  removeMessage: 'Remove this message',
});

/** Features that are disabled for the meeting. */
export const missingText = translated('missing', {
  audio: 'Audio is turned off for this meeting.',
  video: 'Video is turned off for this meeting.',
  screen_sharing: 'Screen sharing is turned off for this meeting.',
  chat: 'Chat is turned off for this meeting.',
  whiteboard: 'Whiteboards are turned off for this meeting.',
  recording: "This meeting can't be recorded.",
});

/** Roles and changes of host. The attendee role has no label. */
export const rolesText = translated('roles', {
  other: {
    host: (name: string) => `${name} is now a host.`,
    co_host: (name: string) => `${name} is now a co-host.`,
    acting_host: (name: string) => `The host is away. ${name} is the acting host.`,
  },
  self: {
    host: "You're now a host.",
    co_host: "You're now a co-host.",
    acting_host: "The host is away. You're the acting host.",
  },
  returned: 'The host is back.',
  lost: "You're no longer a host.",
});

/** Hosts' actions and requests. */
export const hostsText = translated('hosts', {
  paused: "The host paused the meeting. Participants can't see or hear each other.",
  wantsToJoin: (name: string, others: number) =>
    others === 0 ? `${name} wants to join.` : `${name} and ${counted(others, 'other')} want to join.`,
  admit: (people: number) => (people === 1 ? 'Admit' : 'Admit all'),
  showAll: 'Show all',
  full: (limit: number) => `The meeting is full (${people(limit)}). Others can't join.`,
  raiseLimit: (limit: number) => `Allow ${number(limit)}`,
  deny: (name: string, people: number) => (people === 1 ? 'Deny' : `Deny ${name}`),
  turnedOff: {
    microphone: 'The host muted you.',
    camera: 'The host turned off your camera.',
    screen: 'The host stopped your screen sharing.',
    screen_audio: 'The host stopped your screen sharing.',
  } satisfies Record<SourceName, string>,
  askedToTurnOn: {
    microphone: 'The host is asking you to unmute.',
    camera: 'The host is asking you to turn on your camera.',
    screen: 'The host is asking you to share your screen.',
    screen_audio: 'The host is asking you to share your screen.',
  } satisfies Record<SourceName, string>,
  turnOn: {
    microphone: 'Unmute',
    camera: 'Turn on camera',
    screen: 'Share screen',
    screen_audio: 'Share screen',
  } satisfies Record<SourceName, string>,
  decline: 'Not now',
});
