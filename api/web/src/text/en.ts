// The English texts that belong to no feature, except those of the portal. A feature's texts are in its folder.
//
// Style: short and friendly, sentence case, the reader is "you". An error names its cause and what to do about it.
import { enCall } from './en-call.ts';
import { enDevices } from './en-devices.ts';
import { enErrors } from './en-errors.ts';
import { list, number } from './english.ts';

/** Inserted into `index.html` and `docs.html` at build time, and therefore not translated. */
export const html = {
  title: 'Plenary',
  description: 'Video meetings in your browser.',
  noScript: 'Turn on JavaScript to use Plenary.',
  docsTitle: 'Plenary API',
  docsNoScript: 'Turn on JavaScript to read this page, or open the API description at /openapi.json.',
};

export const en = {
  app: {
    name: 'Plenary',
    pageTitle: (page: string, product: string) => `${page} – ${product}`,
    /** The page title while people are in the waiting room. */
    withCount: (title: string, count: number) => `(${number(count)}) ${title}`,
    pageNotFound: 'Page not found',
    pageNotFoundHint: 'Check the link, or start from the home page.',
    pageNotLoaded: "This page couldn't be loaded",
    pageNotLoadedHint: 'Check your internet connection, and reload the page.',
    reload: 'Reload',
    home: 'Go to home page',
  },

  landing: {
    title: 'Video meetings in your browser',
    subtitle: 'No account or download needed. Start a meeting and share the link.',
    subtitleWithAccounts: 'Join with a code or a link. There is nothing to download.',
    signIn: 'Sign in',
    signInHint: 'Sign in to start or schedule a meeting, and to see your recordings.',
    start: 'Start a meeting',
    newMeeting: 'New meeting',
    starting: 'Starting…',
    join: 'Join a meeting',
    recent: 'Recent meetings in this browser',
    forget: 'Forget',
    forgetQuestion: 'Everyone who joined it from this browser loses their role in it, and access to its recap.',
    /** The default name of a new meeting. */
    meetingName: (host: string) => (host === '' ? 'Meeting' : `${host}'s meeting`),
  },

  appearance: {
    language: 'Language',
    sameAsBrowser: (current: string) => `Same as the browser (${current})`,
    machineTranslated: (language: string) => `${language} (machine-translated)`,
    afterReload: 'The language changes when you reload the page.',
    reload: 'Reload now',
    theme: 'Theme',
    themes: { system: 'Same as the system', light: 'Light', dark: 'Dark' },
  },

  profile: {
    name: 'Your name',
    namePlaceholder: 'Shown to everyone in the meeting',
    /** In a webinar, whose attendees don't see each other. */
    hiddenNamePlaceholder: 'Shown to hosts, and with your posts',
    /** The name of a user who doesn't enter a name. */
    guest: 'Guest',
    /** Marks someone who has joined by telephone. */
    caller: 'Telephone caller',
  },

  prejoin: {
    title: 'Ready to join?',
    hostedBy: (host: string) => `Hosted by ${host}`,
    /** `when` is a phrase such as "in 5 minutes". */
    startsIn: (when: string) => `Starts ${when}`,
    inProgress: 'In progress',
    recap: 'View recap',
    lastRecap: 'Recap of last time',
    noWebRtc: "This browser can't make calls",
    noWebRtcHint: 'WebRTC is turned off or missing. Turn it on, or use another browser.',
    accountNeeded: 'Sign in to join this meeting',
    accountNeededHint: "It isn't open to guests. If you were invited by email, open the link in that email.",
    otherAccountHint:
      "Your account can't join it. Use an account of the host's organisation, or ask for an invitation.",
    invitedSignIn: 'Invited? Sign in instead',
    private: 'No one can see or hear you yet.',
    listenOnly: 'You can watch and listen without a camera and microphone.',
    preview: 'Video preview',
    devices: 'Camera and microphone',
    noVideo: 'No video',
    cameraOff: 'Your camera is off',
    micSilent: "We can't hear you. Check that your microphone is on, or choose another one.",
    micMuted: "You're muted. The meter shows that your microphone works.",
    keepsName: "The host doesn't allow changing names in this meeting.",
    password: 'Meeting password',
    passwordNeeded: 'This meeting requires a password.',
    waitingForHost: (hosts: readonly string[]) =>
      `Waiting for ${hosts.length === 0 ? 'the host' : list(hosts)} to let you in…`,
    waitingForStart: "Waiting for the meeting to start. You'll join automatically.",
    denied: "The host didn't let you in.",
    start: 'Start meeting',
    cancel: 'Cancel',
    join: 'Join',
    joinToListen: 'Join to listen',
    joinWebinar: 'Join webinar',
    webinar: "This is a webinar. Other attendees don't see you, and your camera and microphone stay off.",
    joinsHidden:
      "Other attendees don't see you. You'll join with your microphone and camera off. Turning either on shows them your name.",
    joinsMuted: "You'll join with your microphone off.",
    connected: "You're already in this meeting on another device.",
    switchHere: 'Switch here',
    joinToo: 'Join here too',
    joinTooHint: 'A second device joins without sound, so there is no echo.',
    joining: 'Joining…',
    streamed: 'This meeting is being streamed live',
  },
  queue: {
    busy: 'The server is busy.',
    joinsSoon: 'Keep this page open. You will join automatically.',
    ahead: (count: number) => `People ahead of you: ${number(count)}`,
  },

  ...enCall,
  ...enDevices,
  ...enErrors,
};
