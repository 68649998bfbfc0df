// English texts for recording a meeting, and for consent.
import { number, time } from '../../text/english';
import { translated } from '../../text/translation';

/** Texts shown during a meeting. */
export const recordingText = translated('recording', {
  title: 'Recording',
  all: 'Recordings',
  /** Shown in the header for the duration of the recording. */
  indicator: { active: 'Recording', paused: 'Recording paused' },
  withoutYou: 'without you',
  /** The indicator's tooltip: its text, and a sentence. */
  summary: (state: string, sentence: string) => `${state}. ${sentence}`,
  /** The indicator's label for screen readers. */
  details: (summary: string) => `${summary} Show details`,

  /** Notices, when the recording of the room changes. */
  changes: {
    started: 'This meeting is being recorded.',
    resumed: 'Recording has resumed.',
    paused: 'The recording is paused.',
    ended: 'Recording has stopped.',
  },
  problem: "There's a problem with the recording.",
  ready: 'The recording is ready.',
  play: 'Click to play it.',

  /** Whether the user is included in the recording. */
  you: {
    agreed: "You're being recorded.",
    declined: "You're not being recorded.",
    none: "You won't be recorded unless you agree.",
  },
  /** Shown wherever people are asked for consent. */
  sharing:
    'The recording has your voice, video and what you draw on a shown whiteboard. Hosts can share it with invitees, their organisation or anyone with a link.',
  /** Also shown there, if the server sends speech or its text to other servers. */
  processing: {
    text: 'What you say is sent as text, with your name, to a server that the operator has chosen, for a summary.',
    speech:
      'Your recorded voice is sent to a server that the operator has chosen, for a transcript. The text may also be sent to such a server, with your name, for a summary.',
  },
  changeLater: 'You can change this at the top of the page, under “Recording”.',

  question: {
    recording: 'This meeting is being recorded. Do you agree to be recorded?',
    captions: 'This meeting is being transcribed. Do you agree to be transcribed?',
    later: 'This meeting will be recorded. Do you agree to be recorded?',
    again: 'The host is asking again: do you agree to be recorded?',
    details: 'Details',
    agree: 'Allow',
    decline: "Don't record me",
  },

  /** Texts on the pre-join page. */
  prejoin: {
    active: 'This meeting is being recorded.',
    later: 'This meeting will be recorded.',
    captions: 'This meeting is being transcribed.',
    agree: 'Record me',
    decline: "Don't record me",
    hint: 'You can join whether or not you agree, and you can change your choice during the meeting.',
  },

  dialog: {
    none: 'Nothing is being recorded.',
    since: (at: Date) => `Recording since ${time(at)}.`,
    paused: 'The recording is paused.',
    start: 'Start recording',
    notAllowed: "Your organisation doesn't let you record.",
    startHint:
      'Everyone is asked for consent, and only people who agree are recorded. By starting the recording, you agree to be recorded.',
    /** Instead, for a host who has declined. */
    startWithoutYou:
      "Only people who agree are recorded. You have declined, so the recording won't have you or your slides. To change that, choose “Record me” below.",
    pause: 'Pause',
    resume: 'Resume',
    stop: 'Stop recording',
    endsWithMeeting: 'The recording ends with the meeting.',
    own: 'Your voice and video',
    agree: 'Record me',
    decline: "Don't record me",
    erase: 'Remove me from recordings',
    eraseQuestion: 'Remove yourself from all recordings of this meeting?',
    eraseNow: 'Remove me',
    erased: 'You will be removed from the recordings.',
    all: 'Recordings of this meeting',
  },

  /** The consent list for hosts. */
  answers: {
    title: 'Recording consent',
    waiting: (people: number) => `No response (${number(people)})`,
    declined: (people: number) => `Declined (${number(people)})`,
    agreed: (people: number) => `Agreed (${number(people)})`,
    ask: 'Ask again',
    askOf: (name: string) => `Ask ${name} again`,
    askAll: 'Ask all again',
    asked: 'Asked',
  },
});
