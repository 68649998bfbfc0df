// English texts for the administration's view of meetings.
import { number } from '../../text/english';
import { translated } from '../../text/translation';

export const allMeetingsText = translated('allMeetings', {
  title: 'Meetings',
  intro:
    "Find any meeting of your organisation, and see how well each participant's connection works. You can't read what is said or shared in it.",
  live: 'Live now',
  liveHint: 'This list updates automatically.',
  noneLive: 'No meeting is live',
  moreLive: (count: number) => `These are the newest ${number(count)} live meetings. Search below for the others.`,
  all: 'All meetings',
  search: 'Search by meeting name, code or link',
  none: 'No meetings yet',
  noneHint: 'Meetings appear here when someone starts or schedules one.',
  noMatch: 'No meeting matches',
  noMatchHint: 'Try other words or another status.',

  meeting: 'Meeting',
  organiser: 'Organiser',
  unknownOrganiser: 'Name unknown',
  start: 'Start',
  runningFor: 'Running for',
  people: 'People',
  size: (participants: number, viewers: number) =>
    viewers === 0 ? number(participants) : `${number(participants)}, and ${number(viewers)} watching`,
  status: 'Status',
  anyStatus: 'Any status',
  statuses: { live: 'Live', paused: 'Paused', scheduled: 'Scheduled', ended: 'Ended' },

  notFound: "We can't find this meeting",
  notFoundHint: 'It has been deleted, or belongs to another organisation.',
  starts: (time: string) => `Scheduled for ${time}`,
  started: (time: string) => `Started on ${time}`,
  lastHeld: (time: string) => `Last held on ${time}`,
  audit: 'Show audit trail',
  end: 'End meeting',
  endQuestion: 'End this meeting for everyone?',
  endNow: 'End for everyone',
  delete: 'Delete meeting',
  deleteQuestion: "Delete it with its chat, files and recordings? This can't be undone.",
  deleteSeriesQuestion: "Delete all occurrences with their chat, files and recordings? This can't be undone.",
  deleteNow: 'Delete',
  transfer: {
    action: 'Transfer meeting',
    field: 'New organiser',
    effect: "The new organiser replaces the former one as host, and can see the meeting's chat and recordings.",
    confirm: 'Transfer',
  },
});
