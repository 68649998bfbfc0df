// English texts for the pages that list, play and share recordings.
import { counted, number, plural, size } from '../../text/english';
import { translated } from '../../text/translation';

export const sharesText = translated('shares', {
  share: 'Share',
  shared: 'Shared',
  title: 'Share recording',
  attendees: 'Attendees',
  attendeesHint: 'The people who were there. Guests who left early need a link.',
  levels: {
    hosts: 'No access (hosts only)',
    play: 'Play only',
    download: 'Play and download',
    tracks: 'Play and download, with separate tracks',
  },
  levelHints: {
    hosts: "They don't see the recording, unless you also share it with them below.",
    play: "They get no files. Plenary can't prevent anyone from capturing what they can play.",
    download: "They get the combined video and the transcript, but not each person's camera and microphone.",
    tracks: "They also get each person's camera and microphone as a file.",
  },
  needsVideo:
    "They can't play it yet, because it has no combined video. Create that under Downloads on the recording's page.",
  exceeds: 'The recording is also shared. Attendees with whom it is shared get what the share allows.',
  saved: 'Saved.',
  hostsOnly: 'Hosts only',
  linkExpired: 'This link has expired',
  linkExpiredHint: 'Open the recording again from your course.',
  audienceAccess: 'What they can do',
  who: 'Who else can play it',
  audiences: {
    invitees: {
      name: 'Invitees',
      hint: 'Everyone who is invited to the meeting, even if they were absent. Those without an account are asked for the link from their invitation email.',
    },
    organisation: { name: 'Your organisation', hint: 'Everyone who signs in to your organisation. Not guests.' },
    anyone: { name: 'Anyone with the link', hint: 'No sign-in is needed, and the link can be passed on.' },
  },
  nothingElse: 'They get no chat, polls or attendance.',
  noEmail: 'Sharing sends no email. Copy the link, and send it yourself.',
  expiry: 'Access ends',
  inDays: (days: number) => plural(days, { one: `In ${number(days)} day`, other: `In ${number(days)} days` }),
  never: 'Never',
  save: 'Save changes',
  newLink: 'The current public link will stop working.',
  state: (audience: string, until: string | undefined) =>
    until === undefined ? `Shared: ${audience}` : `Shared: ${audience}, until ${until}`,
  link: 'Link to the recording',
  copy: 'Copy link',
  stop: 'Stop sharing',
  stopped: 'The recording is no longer shared.',
  tooOld: "This recording can't be shared, because it was made before participants were told that hosts can do so.",

  recap: 'Meeting recap',
  sharedWithYou: 'Shared with you',
  noVideo: "This recording can't be played yet. Ask the host to create its combined video.",
  noRecordings: 'No recordings are available',
  unavailable: "This recording isn't available",
  unavailableHint: "It was deleted, its link has expired or was withdrawn, or it isn't shared with you. Ask the host.",
  invitation: {
    label: 'Invited by email? Paste the link from that email',
    submit: 'Continue',
    invalid: "This isn't the personal link from an invitation. Copy the whole link from the email.",
  },
});

const DAYS = (days: number): string => counted(days, 'day');

/** The pages with the recordings of a meeting. */
export const recordingsText = translated('recordings', {
  title: 'Recordings',
  none: 'You can see recordings that were made while you were in the meeting, or that a host has shared with you.',
  signIn: 'Sign in to see this recording',
  signInHint:
    'Sign in, or paste the link from your invitation email. If you were in the meeting, you can also open this page in the browser you used to join.',
  loading: 'Loading…',
  tryAgain: 'Try again',
  all: 'Recordings of this meeting',
  /** The heading of the area below the player, for screen readers. */
  details: 'Details',
  backToMeeting: 'Back to the meeting',
  audioOnly: 'Audio only',
  megabytes: (megabytes: number) => size(megabytes * 1e6),
  status: {
    active: 'Recording in progress',
    paused: 'Paused',
    processing: 'Processing',
    ready: 'Ready',
    failed: 'Nothing was recorded',
  },
  /** Shown instead of the player. */
  notReady: {
    active: 'The meeting is still being recorded. You can play the recording once it has stopped.',
    paused: 'The recording is paused. You can play it once it has stopped.',
    processing: 'The recording will be ready in a moment.',
    failed: 'Nothing was recorded. No one who agreed to be recorded sent audio or video.',
  },
  /** The labels of a recording with missing parts. */
  incomplete: { unavailable: 'Partly available', lost: 'Incomplete' },
  missing: {
    unavailable: 'Some parts of this recording are not available yet. They will be added automatically.',
    lost: 'Some parts of this recording are lost.',
  },
  deletedOn: (date: string) => `Will be deleted on ${date}`,

  player: {
    /** For screen readers. The slide's text follows. */
    slide: (page: number) => `Slide ${number(page)}:`,
    label: 'Player',
    play: 'Play',
    pause: 'Pause',
    position: 'Position',
    /** The position, for screen readers. */
    positionOf: (position: string, duration: string) => `${position} of ${duration}`,
    back: 'Back 10 seconds',
    forward: 'Forward 10 seconds',
    mute: 'Mute',
    unmute: 'Unmute',
    volume: 'Volume',
    speed: 'Speed',
    speedOf: (speed: number) => `${number(speed)}×`,
    captionsOn: 'Show captions',
    captionsOff: 'Hide captions',
    fullScreen: 'Full screen',
    picture: 'View',
    automatic: 'Automatic',
    composite: 'Combined video',
    screen: (name: string) => `${name}'s screen`,
    /** In place of a name that was deleted, or is hidden from the viewer. A recording lists slides as whiteboards. */
    whiteboard: 'Whiteboard or slides',
    unknown: 'Someone',
    noVideo: 'No video',
    loading: 'Loading…',
    gaps: {
      none: 'Nothing was recorded here.',
      unavailable: "This part isn't available yet.",
      lost: 'This part is lost.',
    },
    failed: "Some of this recording can't be played here. Check your internet connection and try again.",
  },

  transcript: {
    title: 'Transcript',
    none: 'There is no transcript because captions were off.',
  },
  chapters: {
    title: 'Chapters',
    none: 'No one spoke or shared a screen.',
    speaks: (name: string) => `${name} speaking`,
    gaps: { none: 'Nothing recorded', unavailable: 'Not available yet', lost: 'Lost' },
  },
  files: {
    title: 'Downloads',
    composite: 'Combined video',
    waiting: 'Waiting to create the combined video.',
    composing: (percent: number) => `Creating the combined video: ${number(percent)}%`,
    composed: 'The combined video is ready.',
    playComposed: 'Play it',
    composeFailed: 'The combined video could not be created.',
    compose: 'Create combined video',
    composeAgain: 'Try again',
    download: (name: string) => `Download ${name}`,
    tracks: 'Individual tracks',
    sources: { camera: 'camera', microphone: 'microphone', screen: 'screen', screen_audio: 'screen audio' },
    track: (name: string, source: string) => `${name}, ${source}`,
    kinds: {
      transcript: 'Transcript',
      chapters: 'Chapters',
      chat: 'Chat',
      polls: 'Polls',
      questions: 'Questions',
    } as Partial<Record<string, string>>,
    /** A file with its format, such as "Chat (TXT)". */
    withFormat: (name: string, extension: string) =>
      `${name} (${extension === 'excalidraw' ? 'Excalidraw' : extension.toUpperCase()})`,
    size: (bytes: number) => size(bytes),
  },

  /** Texts for hosts. */
  manage: {
    title: 'Retention',
    keep: 'Keep this recording',
    forever: 'Until the meeting is deleted',
    days: DAYS,
    until: (date: string) => `Until ${date}`,
    held: "An administrator has placed this recording on hold, so it can't be deleted.",
    delete: 'Delete recording',
    deleteQuestion: 'Delete this recording and its transcript for everyone?',
    deleteNow: 'Delete',
  },
});
