// The texts of the home page, and of the lists of past meetings and recordings.
import { counted, number } from '../../text/english';
import { translated } from '../../text/translation';

const people = (count: number): string => counted(count, 'participant');

export const agendaText = translated('agenda', {
  greeting: (hour: number, name: string) => {
    const greeting = hour < 5 || hour >= 18 ? 'Good evening' : hour < 12 ? 'Good morning' : 'Good afternoon';
    return name === '' ? greeting : `${greeting}, ${name}`;
  },
  schedule: 'Schedule',
  join: 'Join',
  start: 'Start',
  joinNamed: (name: string) => `Join ${name}`,
  startNamed: (name: string) => `Start ${name}`,
  hostedByYou: 'You are a host',
  hostedBy: (name: string) => `Hosted by ${name}`,
  repeats: 'Repeats',
  people,
  today: 'Today',
  tomorrow: 'Tomorrow',
  yesterday: 'Yesterday',
  /** `day` is a date, or a word such as "Yesterday". */
  dayAndTime: (day: string, time: string) => `${day}, ${time}`,
  live: {
    title: 'Live now',
    badge: 'Live',
    /** `time` is a bare time, such as "9:05 AM". If the meeting started before today, it also has the day. */
    since: (time: string) => `Started ${time}`,
    nobody: 'Nobody has joined yet',
  },
  upcoming: {
    title: 'Upcoming',
    views: 'View of upcoming meetings',
    list: 'List',
    week: 'Week',
    empty: 'No upcoming meetings',
    emptyHint: 'Meetings that you schedule or are invited to appear here.',
    incomplete:
      'Some meetings are missing, because your agenda takes too long to load. Remove series that you no longer need.',
    hideNamed: (name: string) => `Remove ${name} from your agenda`,
    hide: 'Remove',
    keep: 'Keep',
    hideHint:
      'All dates of this meeting leave your agenda and your calendar feed. You can still join, and the host is not told.',
    hidden: 'Removed from your agenda',
    restore: 'Restore',
    scheduleOne: 'Schedule a meeting',
  },
  week: {
    previous: 'Previous week',
    next: 'Next week',
    current: 'This week',
    empty: 'No meetings are planned for the selected week.',
    freeDay: 'No meetings',
    ended: 'Ended',
    tooMany: (count: number) => `Only the first ${number(count)} meetings are shown. The list has all upcoming ones.`,
    zone: (zone: string) => `Time zone: ${zone.replaceAll('_', ' ')}`,
  },
  past: {
    title: 'Past meetings',
    description: 'Open a meeting for its recap: attendance, chat, files, transcript and recordings.',
    recent: 'Recent meetings',
    search: 'Search by title, description or host',
    empty: 'No past meetings yet',
    emptyHint: 'After a meeting has ended, its recap appears here.',
    recording: 'Recording',
    recordings: (count: number) => `${number(count)} recordings`,
    preparation: (title: string) => `${title} (preparation)`,
    recordingOf: (label: string, name: string) => `${label} of ${name}`,
  },
  recordings: {
    title: 'Recordings',
    description: 'Recordings of meetings that you hosted or attended, and those shared with you.',
    descriptionOfAll: 'All recordings of your organisation. You see them because you are an administrator.',
    recent: 'Recent recordings',
    scopes: 'Whose recordings',
    mine: 'Mine',
    everyones: 'Whole organisation',
    search: 'Search by title or host',
    empty: 'No recordings yet',
    emptyHint: 'Recordings of your meetings appear here, and so do those that are shared with you.',
    shared: 'Shared with you',
    audioOnly: 'Audio only',
    room: (name: string) => `Breakout room: ${name}`,
    deletedOn: (date: string) => `Will be deleted on ${date}`,
    status: { active: 'Recording now', paused: 'Paused', processing: 'Processing', failed: 'Failed' },
  },
  viewAll: 'View all',
  viewAllOf: (list: string) => `View all: ${list}`,
  noMatch: (words: string) => `Nothing matches “${words}”`,
  noMatchHint: 'Check the spelling, or try fewer words.',
});
