// The English catalogue: every text that users see or that screen readers announce. A feature's texts are in its
// folder.
//
// Style: short and friendly, sentence case, the reader is "you". An error names its cause and what to do about it.
import {
  activities,
  announcements,
  call,
  connection,
  controls,
  invitation,
  shortcuts,
  tiles,
  view,
  zoom,
} from '../call/en.ts';
import {
  audioOnly,
  audioProcessing,
  deviceErrors,
  devices,
  floating,
  screenErrors,
  settings,
  sharing,
  speaker,
} from '../devices/en.ts';
import { backgrounds } from '../features/backgrounds/en.ts';
import { breakouts } from '../features/breakouts/en.ts';
import { captions } from '../features/captions/en.ts';
import { chat } from '../features/chat/en.ts';
import { codes } from '../features/codes/en.ts';
import { statistics, videoQuality, weakConnection } from '../features/connection/en.ts';
import { encryption } from '../features/encryption/en.ts';
import { files } from '../features/files/en.ts';
import { everyone, hosts, menu, missing, permissions, roles, waiting } from '../features/moderation/en.ts';
import { away, people, returning } from '../features/participants/en.ts';
import { polls } from '../features/polls/en.ts';
import { questions } from '../features/questions/en.ts';
import { hands, reactions } from '../features/reactions/en.ts';
import { recording, recordings } from '../features/recordings/en.ts';
import { whiteboards } from '../features/whiteboards/en.ts';
import { callErrors, errors, removedBecause, unknownError, withDetails } from './en-errors.ts';
import { formatterFor } from './format.ts';

const { number, list } = formatterFor('en');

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
    afterRejoin: "The language changes when you reload the page. If you're in a meeting, you'll have to join it again.",
    reload: 'Reload now',
    theme: 'Theme',
    themes: { system: 'Same as the system', light: 'Light', dark: 'Dark' },
  },

  codes,

  profile: {
    name: 'Your name',
    namePlaceholder: 'Shown to everyone in the meeting',
    /** The name of a user who doesn't enter a name. */
    guest: 'Guest',
  },

  returning,

  prejoin: {
    title: 'Ready to join?',
    hostedBy: (host: string) => `Hosted by ${host}`,
    /** `when` is a phrase such as "in 5 minutes". */
    startsIn: (when: string) => `Starts ${when}`,
    inProgress: 'In progress',
    recap: 'View recap',
    lastRecap: 'Recap of last time',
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
    joining: 'Joining…',
  },

  devices,
  settings,
  speaker,
  audioProcessing,
  audioOnly,
  floating,
  deviceErrors,
  screenErrors,
  controls,
  call,
  invitation,
  view,
  zoom,
  shortcuts,
  sharing,
  announcements,
  tiles,
  away,
  hands,
  chat,
  people,
  menu,
  permissions,
  everyone,
  waiting,
  missing,
  reactions,
  activities,
  backgrounds,
  breakouts,
  polls,
  questions,
  files,
  whiteboards,
  encryption,
  recording,
  captions,
  recordings,
  roles,
  hosts,
  connection,
  weakConnection,
  statistics,
  videoQuality,
  errors,
  callErrors,
  removedBecause,
  unknownError,
  withDetails,
};
