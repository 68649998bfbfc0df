// English texts for the recap of a meeting.
import { translated } from '../../text/translation';

export const recapText = translated('recap', {
  title: 'Recap',
  titleOf: (meeting: string) => `Recap of ${meeting}`,
  details: 'Meeting details',
  join: 'Join now',
  openMeeting: 'Open the meeting',
  occurrence: 'Date',
  preparation: (time: string) => `${time} (preparation)`,
  earlier: 'Earlier date',
  later: 'Later date',
  otherDate: "This meeting wasn't held at the time in the link. This is the nearest date.",
  notHeld: "This meeting hasn't taken place yet",
  inProgress: 'This meeting is in progress',
  notHeldHint: 'Its recap appears here when it ends.',
  sections: 'Parts of the recap',
  tabs: {
    overview: 'Overview',
    chat: 'Chat',
    files: 'Files',
    polls: 'Polls',
    questions: 'Questions',
    whiteboards: 'Whiteboards',
    notes: 'Notes',
    transcript: 'Transcript',
    quality: 'Call quality',
  },
  downloadMarkdown: 'Download as Markdown',
  gone: 'There is nothing here any more',
  someone: 'Someone',
  nothing: 'Nothing else to show',
  nothingHint:
    "Recordings, chat, files, polls and whiteboards appear here if the meeting had any that you're allowed to see.",
  restricted:
    'The chat, files, polls and whiteboards are only for people who joined the latest meeting of this series.',
  downloadText: 'Download text',

  figures: {
    duration: 'Duration',
    own: 'You attended',
    people: 'Attendees',
    peak: 'Peak attendees',
    average: 'Average stay',
    messages: 'Chat messages',
    polls: 'Polls',
    questions: 'Questions',
    screenSharing: 'Screen sharing',
  },
  charts: {
    time: 'Time',
    people: 'People over time',
    peopleSeries: 'People',
    activity: 'Activity',
    engagement: 'Engagement',
    engagementHint: 'Based on time attended, camera and microphone use, and contributions.',
    level: 'Level',
    levels: { high: 'High', medium: 'Medium', low: 'Low' },
  },
  files: { from: (name: string, time: string) => `${name}, ${time}` },
  polls: { notShared: "The host hasn't shared the results." },
  /** The name of the whiteboards' tab, if all or some of them are slides. */
  slidesTab: { all: 'Slides', some: 'Slides and whiteboards' },
  whiteboards: {
    png: 'Download PNG',
    svg: 'Download SVG',
    excalidraw: 'Download Excalidraw file',
    current: 'Whiteboards are shown as they are now, with any changes from later dates.',
  },
  recordings: 'Recordings',

  visitor: {
    guest: (name: string) => `You joined as ${name}`,
    invited: 'You were invited by email',
    unknown: 'Sign in to see this recap',
    stranger: "You don't have access to this recap",
    hints: {
      guest:
        'Without signing in, you can play the recordings that you took part in. The chat, files, polls, whiteboards and transcript need an account that belongs to this meeting. You can also ask the host for them.',
      invited:
        'Your link shows the recordings that the host has shared with invitees. For the rest of the recap, sign in with an account that has your email address.',
      unknown: 'If you joined as a guest, open this page in the browser in which you joined.',
      stranger: 'It is for the hosts, invitees and attendees of the meeting. Ask a host to invite you.',
    },
    noRecordings: 'There are no recordings that you can play',
  },
});
