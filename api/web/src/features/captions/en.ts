// English texts for captions and the live transcript.
import { counted, languageName, time } from '../../text/english';
import { translated } from '../../text/translation';

export const captionsText = translated('captions', {
  title: 'Captions and transcript',
  show: 'Show captions',
  hide: 'Hide captions',
  shown: 'Captions are on.',
  hidden: 'Captions are off.',
  available: 'Captions are available.',
  howToShow: 'Click to show them.',
  label: 'Live captions',
  unknownSpeaker: 'Someone',
  /** Typing instead of speaking. Use the term of phones and of EN 301 549. */
  realTime: 'Real-time text',

  /** The time of a line. */
  at: (when: Date) => time(when),
  options: 'Options',
  overVideo: 'Show over the video',
  size: 'Text size',
  sizes: { small: 'Small', medium: 'Medium', large: 'Large', huge: 'Very large' },
  live: 'Automatic captions',
  liveHint: 'The server transcribes speech. The transcript is saved only for people who agree to be recorded.',
  notLive: "Automatic captions aren't available on this server. You can type captions instead.",
  language: 'Spoken language',
  anyLanguage: 'Detect automatically',
  languageName,

  search: 'Search transcript',
  empty: 'The transcript will appear here.',
  noneFound: 'No matches found.',
  found: (lines: number) => counted(lines, 'line found', 'lines found'),
  transcript: 'Transcript',
  toEnd: 'Jump to latest',

  write: 'Type a caption',
  send: 'Send',
  speaker: 'Speaker',
  activeSpeaker: 'Active speaker',
  nobody: 'No speaker name',
  /** An entry in a participant's menu. */
  permit: 'Allow typing captions',
  forbid: "Don't allow typing captions",
  jump: (at: string) => `Play from ${at}`,
});
