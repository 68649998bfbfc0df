// English texts for breakout rooms. Those that only the hosts' panel shows are in `en-live.ts`.
import { counted, list, number, people } from '../../text/english';
import { translated } from '../../text/translation';

/** Formats seconds like "4:05". */
const clock = (seconds: number): string =>
  `${number(Math.floor(seconds / 60))}:${String(seconds % 60).padStart(2, '0')}`;

const minutes = (count: number): string => counted(count, 'minute');

export const breakoutsText = translated('breakouts', {
  title: 'Breakout rooms',
  mainRoom: 'Main room',
  /** The name of a new room. */
  name: (place: number) => `Room ${number(place)}`,
  none: 'There are no breakout rooms.',
  notOpen: "The rooms aren't open yet. You'll be moved to your room when the host opens them.",
  you: (name: string) => `${name} (you)`,
  people,
  names: (names: readonly string[]) => list(names),
  more: (count: number) => `and ${number(count)} more`,
  join: 'Join',
  joinRoom: (room: string) => `Join ${room}`,
  choose: 'Choose a room',
  yours: 'Your room',
  here: "You're here",
  /** The recipient of a public message while the rooms are open. */
  everyoneIn: (room: string) => `Everyone in ${room}`,

  banner: {
    inRoom: (room: string) => `You're in ${room}.`,
    open: 'The breakout rooms are open.',
    closesIn: (seconds: number) => `Closes in ${clock(seconds)}`,
    back: 'Return to main room',
    askForHelp: 'Ask for help',
    asked: 'The hosts have been notified.',
    dontAsk: 'Cancel request',
    needsHelp: (name: string, room: string, others: number) =>
      others === 0
        ? `${name} is asking for help in ${room}.`
        : `${name} is asking for help in ${room} (${counted(others, 'more request')}).`,
    dismiss: 'Dismiss',
    manage: 'Manage rooms',
  },

  /** Announced by screen readers. */
  announcements: {
    inRoom: (room: string) => `You're in ${room} now.`,
    inMainRoom: "You're in the main room now.",
    closesSoon: (seconds: number) =>
      seconds >= 60
        ? `The breakout rooms close in ${minutes(seconds / 60)}.`
        : `The breakout rooms close in ${number(seconds)} seconds.`,
    moved: (name: string, room: string) => `${name} was moved to ${room}.`,
  },
});
